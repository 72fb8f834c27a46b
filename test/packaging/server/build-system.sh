#!/usr/bin/env bash
# build-system.sh FOLDER
#   Builds the Debian server that virtual-server.ts boots: writes vmlinuz, initrd.img and root.img to FOLDER. Needs root and mmdebstrap.
set -euo pipefail
folder="$1"
root="$(mktemp -d)"
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"

# Use a mount namespace, so that a killed mmdebstrap leaves no mount of /dev in the directory.
unshare --mount mmdebstrap --mode=root --variant=apt --aptopt='APT::Sandbox::User "root"' \
  --keyring=/usr/share/keyrings/debian-archive-keyring.gpg \
  --include=systemd-sysv,dbus,udev,linux-image-cloud-amd64,curl,sudo,iproute2,libatomic1 bookworm "$root"
echo server > "$root/etc/hostname"
printf '127.0.0.1 localhost server\n::1 localhost\n' > "$root/etc/hosts"
echo '/dev/vdb /usr/local ext4 defaults' > "$root/etc/fstab"

# Runs each line of the second serial port as a script, and answers with its exit code and output. Scripts and output are in base64.
cat > "$root/usr/sbin/run-scripts" <<'END'
#!/bin/bash
exec <> /dev/ttyS1 >&0
stty raw -echo
echo 0
while read -r script; do
  bash -e -o pipefail -c "$(base64 -d <<< "$script")" < /dev/null > /run/script-output 2>&1
  echo "$? $(base64 -w 0 /run/script-output)"
done
END
chmod +x "$root/usr/sbin/run-scripts"
cat > "$root/etc/systemd/system/run-scripts.service" <<'END'
[Unit]
After=multi-user.target
[Service]
ExecStart=/usr/sbin/run-scripts
END

mkdir -p "$folder"
cp -L "$root/vmlinuz" "$root/initrd.img" "$folder"
rm -f "$folder/root.img"
mke2fs -q -t ext4 -d "$root" "$folder/root.img" 6G
