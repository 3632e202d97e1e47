#!/usr/bin/env bash
# In most directories, (objectClass=person) finds every user: inetOrgPerson and Active Directory's user are subclasses of
# person, so many LDAP clients have that filter as their default. The users that dsidm creates in 389 Directory Server 2.3.1
# have the class nsPerson instead, whose superclass is top. The search succeeds and returns nothing, so to such a client
# every user is unknown.
#
# Workaround: search for (|(objectClass=person)(objectClass=nsPerson)).
#
# Requires Debian 12 and root. The packages are mounted over the system in new namespaces, and are not installed.
# Exits with 0 if the server still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

mkdir -p debs/partial root/{etc,var,usr/{bin,lib,sbin}}
ln -s usr/{bin,lib,sbin} root
apt-get -qq install -y --download-only --reinstall --no-install-recommends -o "Dir::Cache::archives=$dir/debs" \
    -o APT::Sandbox::User=root '389-ds-base=2.3.1*' ldap-utils iproute2
for deb in debs/*.deb; do dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C root; done

cat >instance.inf <<EOF
[general]
full_machine_name = localhost
strict_host_checking = False
[slapd]
instance_name = example
root_password = manager-secret
self_sign_cert = False
[backend-userroot]
suffix = dc=example,dc=com
sample_entries = yes
EOF
cat >inside.sh <<'EOF'
for d in /run /dev/shm; do mount -t tmpfs tmpfs $d; done
for d in usr etc var; do
    mkdir -p /run/lock /run/$d/{upper,work}
    mount -t overlay -o "lowerdir=$PWD/root/$d:/$d,upperdir=/run/$d/upper,workdir=/run/$d/work" overlay /$d
done
ip link set lo up
id dirsrv &>/dev/null || useradd --system --user-group dirsrv
sed -i 's/^with_systemd = 1/with_systemd = 0/' /usr/share/dirsrv/inf/defaults.inf
dscreate from-file instance.inf >&2
dsidm example -b dc=example,dc=com user create --uid alice --cn alice --displayName Alice \
    --uidNumber 1000 --gidNumber 1000 --homeDirectory /home/alice >&2
for class in person nsPerson; do
    ldapsearch -LLL -x -H ldap://127.0.0.1 -D 'cn=Directory Manager' -w manager-secret -b dc=example,dc=com \
        "(&(objectClass=$class)(uid=alice))" 1.1 >found
    echo "$class: $(grep -c ^dn: found) entries"
done
EOF
PATH=/usr/sbin:/usr/bin unshare --mount --net --pid --fork --kill-child --mount-proc bash -e inside.sh | tee out.txt

# Observed:
#   person: 0 entries
#   nsPerson: 1 entries
grep -qx 'person: 0 entries' out.txt
grep -qx 'nsPerson: 1 entries' out.txt
