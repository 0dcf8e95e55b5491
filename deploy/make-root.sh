#!/bin/sh
# Collects the few system files that out/quorate needs into out/root. Runs in the image's Debian build stage.
set -eu
root=out/root
mkdir -p $root/bin $root/etc $root/usr/lib $root/usr/local/bin out/state
mkdir -m 1777 $root/tmp
mkdir -m 700 out/state/quorate

# The launchers need sh and readlink, and the data folder is locked with flock. cat gets files out of a pod.
for tool in sh readlink flock cat; do cp -L "$(command -v $tool)" $root/bin; done
# Some packages carry addons for other platforms too, which ldd cannot read.
needed=$(find $root/bin out/quorate -type f \( -path "$root/*" -o -name node -o -name '*.node' \) -exec ldd {} \; 2>/dev/null)
# The loader keeps its path. The libraries go where it looks without a cache, wherever they came from.
echo "$needed" | awk '$1 ~ /^\// { print $1 }' | sort -u | xargs cp -L --parents -t $root
echo "$needed" | awk '$2 == "=>" && $3 ~ /^\// && !seen[$1]++ { print $3 }' | xargs cp -L -t $root/usr/lib
for package in dash coreutils util-linux libc6 libatomic1 libstdc++6; do
  cp -L --parents /usr/share/doc/$package/copyright $root
done

# etcd's names keep the commands and health checks in existing compose files working.
for name in quorate etcd; do ln -s /opt/quorate/bin/quorate $root/usr/local/bin/$name; done
for name in quoratectl etcdctl; do ln -s /opt/quorate/bin/quoratectl $root/usr/local/bin/$name; done
ln -s /opt/quorate/lib/node/node $root/usr/local/bin/node

echo 'quorate:x:65532:65532::/nonexistent:/bin/sh' > $root/etc/passwd
echo 'quorate:x:65532:' > $root/etc/group
echo 'hosts: files dns' > $root/etc/nsswitch.conf
