# Nothing is stripped or packed anew: the start-up caches hold for these very files.
%global __os_install_post %{nil}
%global __arch_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w3.zstdio
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1

Name: @name@
Version: @version@
Release: 1
Summary: @title@, a distributed key-value store with etcd's APIs
License: @license@
Packager: @support@
# The libraries of the runtime are for this package alone, and those for screens are never loaded.
AutoReqProv: no
Requires: coreutils, findutils, sed, libc.so.6()(64bit), libstdc++.so.6()(64bit), libz.so.1()(64bit)
Requires: /usr/sbin/useradd
Conflicts: etcd

%description
The server and its tools, with a Java runtime of their own.

%install
mkdir -p "%{buildroot}"
cp --archive --link "%{payload}/." "%{buildroot}"

# Not in post: during an upgrade the jars of the old version are still there then, and no JVM starts with both.
%posttrans
@installed.sh@

%preun
[ "$1" = 0 ] || exit 0
@leaving.sh@

%postun
@removed.sh@

%files
%defattr(-,root,root,-)
/opt/@name@
/usr/bin/*
/usr/lib/systemd/system/etcd.service
%dir /etc/etcd
%config(noreplace) /etc/etcd/etcd.conf
