#!/usr/bin/env bash
# In a Samba 4.17 Active Directory domain, making a group the primary group of one of its members removes the user from the
# group's member attribute. Neither (member=DN) nor the transitive filter with the matching rule 1.2.840.113556.1.4.1941
# finds the group any longer, nor the groups that contain it, while samba-tool still lists the user as a member. An
# application that maps groups to roles through LDAP silently takes those roles away.
#
# Workaround: do not grant roles through a primary group, or read the user's tokenGroups attribute instead.
#
# Requires Debian 12 and root. The packages are mounted over the system in new namespaces, and are not installed.
# Exits with 0 if Samba still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

mkdir -p debs/partial root/{etc,var,usr/{bin,lib,sbin}}
ln -s usr/{bin,lib,sbin} root
apt-get -qq install -y --download-only --reinstall --no-install-recommends -o "Dir::Cache::archives=$dir/debs" \
    -o APT::Sandbox::User=root 'samba-ad-dc=2:4.17.12*' samba-ad-provision ldb-tools
for deb in debs/*.deb; do dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink -C root; done

cat >inside.sh <<'EOF'
mount -t tmpfs tmpfs /run
for d in usr etc var; do
    mkdir -p /run/$d/{upper,work}
    mount -t overlay -o "lowerdir=$PWD/root/$d:/$d,upperdir=/run/$d/upper,workdir=/run/$d/work" overlay /$d
done
rm -f /etc/samba/smb.conf
{
    samba-tool domain provision --realm=EXAMPLE.COM --domain=EXAMPLE --host-name=dc1 --dns-backend=NONE
    samba-tool user create alice Secret-1
    samba-tool group add team
    samba-tool group add staff
    samba-tool group addmembers team alice
    samba-tool group addmembers staff team
} >setup.log 2>&1 || { cat setup.log >&2; exit 1; }
groups() {
    ldbsearch -H /var/lib/samba/private/sam.ldb '(member:1.2.840.113556.1.4.1941:=CN=alice,CN=Users,DC=example,DC=com)' cn |
        sed -n 's/^cn: //p' | sort | xargs
}
echo "groups before: $(groups)"
samba-tool user setprimarygroup alice team >/dev/null
echo "groups after: $(groups)"
echo "members of team: $(samba-tool group listmembers team)"
EOF
PATH=/usr/sbin:/usr/bin unshare --mount --net --pid --fork --kill-child --mount-proc bash -e inside.sh | tee out.txt

# Observed:
#   groups before: staff team
#   groups after: Domain Users Users
#   members of team: alice
grep -qx 'groups before: staff team' out.txt
grep -qx 'groups after: Domain Users Users' out.txt
grep -qx 'members of team: alice' out.txt
