# Disables stripping and repacking, because the AOT caches are valid only for these exact files.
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
# The runtime's libraries are private to this package, and its GUI libraries are never loaded.
AutoReqProv: no
Requires: coreutils, findutils, sed, libc.so.6()(64bit), libstdc++.so.6()(64bit), libz.so.1()(64bit)
Requires: /usr/sbin/useradd
@conflicts@

%description
The server and its tools, with a bundled Java runtime.

%install
mkdir -p "%{buildroot}"
cp --archive --link "%{payload}/." "%{buildroot}"

# Runs in posttrans rather than post: during an upgrade the old jars still exist in post, and the JVM cannot start with
# both.
%posttrans
@after-install.sh@

%preun
[ "$1" = 0 ] || exit 0
@before-remove.sh@

%postun
@after-remove.sh@

%files
%defattr(-,root,root,-)
/opt/@name@
/usr/bin/*
/usr/lib/systemd/system/@unit@*.service
%dir /etc/@directory@
%config(noreplace) @config-file@
