#!/usr/bin/env bash
# A Docker engine for the tests, from Debian's packages. It needs root, and mmdebstrap.
#   engine.sh install         unpacks the engine, and prepares stand-ins for the images that Dockerfile and compose.yaml name
#   engine.sh run COMMAND...  runs a command beside a new engine. There, `docker` works, and localhost has the published ports
# The engine and the command share new namespaces, whose processes, mounts and networks end with this script.
# Their network has no link to the machine's, so nothing can be pulled. Layers stay in .cache/docker, for the next build.
set -euo pipefail
self=$(realpath "${BASH_SOURCE[0]}")
root=${self%/test/packaging/docker/*}
installed=$(realpath -m "$root/test/compatibility/clients/.cache/docker")
state=$root/.cache/docker
cgroup=kafka-lite-docker-$(cksum <<< "$state" | cut -d ' ' -f 1)

# debian SUITE TARGET OPTION...: with the mount namespace, a killed mmdebstrap leaves no mount of /dev in a directory that we delete.
debian() {
  unshare --mount mmdebstrap --quiet --mode=root --aptopt='APT::Sandbox::User "root"' \
    --keyring=/usr/share/keyrings/debian-archive-keyring.gpg "${@:3}" "$1" "$2"
}

# once STEP INPUT runs a function, unless it has succeeded with the same code and input.
once() {
  local mark
  mark=$installed/.$1-$(cksum <<< "$(declare -f "$1") $2" | cut -d ' ' -f 1)
  [ -f "$mark" ] || { "$1" "$2" && touch "$mark"; }
}

# The variant "extract" runs no script of any package, so no service starts.
unpack_engine() {
  local engine=$installed/engine name
  rm -rf --one-file-system "$engine"
  debian trixie "$engine" --variant=extract --include="$1" || return
  for name in ip{,6}tables{,-save,-restore}; do ln -sf xtables-nft-multi "$engine/usr/sbin/$name"; done
}

# The stand-in for node:26-bookworm-slim is Debian 12 with our Node.js, and the libatomic that it needs. It has the packages that the
# Dockerfile installs in /stand-in. Unlike the real image, it has no yarn, corepack, C headers or entry point.
# shellcheck disable=SC2016 # mmdebstrap sets these variables.
pack_debian() {
  debian bookworm "$installed/base/debian.tar" --variant=minbase --include=libatomic1 --dpkgopt='path-exclude=/usr/share/'{doc,man,locale}'/*' \
    --customize-hook='mkdir -p "$1/stand-in/apt/partial"' \
    --customize-hook='APT_CONFIG=$MMDEBSTRAP_APT_CONFIG apt-get install -qq -d -o Dir::Cache::Archives="$1/stand-in/apt" '"$1" \
    --customize-hook='cd "$1/stand-in/apt" && dpkg-scanpackages . > Packages' \
    --customize-hook='echo "deb [trusted=yes] file:/stand-in/apt ./" > "$1/etc/apt/sources.list"' \
    --customize-hook='chroot "$1" useradd --uid 1000 --create-home --shell /bin/bash node'
}

unpack_prometheus() {
  local tree=$installed/prometheus
  rm -rf --one-file-system "$tree"
  debian bookworm "$tree" --variant=extract --include="$1" && mv "$tree/usr/bin/prometheus" "$installed/base/" && rm -rf --one-file-system "$tree"
}

copy_node() {
  npm install --silent --global --prefix "$installed/base/local" npm@11 && cp "$(node -p process.execPath)" "$installed/base/local/bin/"
}

fill_npm_cache() {
  local project=$installed/project
  mkdir -p "$project" && (cd "$root" && find package{,-lock}.json packaging -name 'package*.json' -exec cp --parents -t "$project" {} +) &&
    (cd "$project" && npm ci --prefix . --no-audit --no-fund --prefer-offline --logs-max=0 --cache "$installed/base/npm") &&
    printf 'offline=true\ncache=/stand-in/npm\nregistry=%s\n' "$(npm config get registry)" > "$installed/base/npmrc" && rm -rf "$project"
}

install() (
  mkdir -p "$installed/base"
  exec 9> "$installed/lock" >&2
  flock 9
  once unpack_engine docker.io,docker-cli,docker-buildx,docker-compose,iptables,procps,coreutils
  once pack_debian "$(sed -n 's/.*apt-get install -y --no-install-recommends \([^&]*\).*/\1/p' "$root/Dockerfile")"
  once unpack_prometheus prometheus
  once copy_node "$(node --version)"
  once fill_npm_cache "$(cat "$root/package-lock.json")"
)

# build_stand_in PATTERN builds the Dockerfile of its input, with the name in our Dockerfile or compose.yaml that matches the pattern.
build_stand_in() {
  local name
  name=$(grep -ohE -m 1 "$1:[^ ]+" "$root"/{Dockerfile,compose.yaml} | sort -u)
  docker build --quiet --provenance=false --tag "$name" --tag "stand-in/${1##*/}" --file - "$installed/base"
}

build_stand_ins() {
  build_stand_in node << 'END'
FROM scratch
ADD debian.tar /
COPY local /usr/local
COPY npm /stand-in/npm
COPY npmrc /root/.npmrc
END
  build_stand_in prom/prometheus << 'END'
FROM stand-in/node
COPY prometheus /usr/bin/
RUN install -d -o nobody /prometheus
USER nobody
WORKDIR /prometheus
CMD ["prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]
END
  # Debian has no Grafana.
  build_stand_in grafana/grafana << 'END'
FROM stand-in/node
STOPSIGNAL SIGKILL
CMD ["sleep", "infinity"]
END
}

# Runs dockerd with the programs of Debian 13. It can change no setting of the kernel outside its network.
daemon() {
  local cgroups type target options
  cgroups=$(findmnt -rn -t cgroup,cgroup2 -o FSTYPE,TARGET,FS-OPTIONS)
  umount --lazy /sys
  mount -t sysfs -o ro none /sys
  mount -t tmpfs none /sys/fs/cgroup
  while read -r type target options; do mkdir -p "$target" && mount -t "$type" -o "$options" none "$target"; done <<< "$cgroups"
  mount --bind /proc/sys/net /proc/sys/net
  mount --rbind /proc/sys /proc/sys
  mount -o remount,bind,ro /proc/sys
  # There is no DNS server, and a query for an unknown name must fail at once.
  echo 0 > /proc/sys/net/ipv4/icmp_ratelimit
  mkdir /run/etc
  cp /etc/{passwd,group} /run/etc
  [ ! -f /etc/protocols ] || cp /etc/protocols /run/etc
  echo 'nameserver 172.17.0.1' > /run/etc/resolv.conf
  echo '127.0.0.1 localhost' > /run/etc/hosts
  # The image store of Docker Desktop, and of new installations from Docker 29 on.
  echo '{ "features": { "containerd-snapshotter": true } }' > /run/etc/daemon.json
  # The repository may be below one of the directories that the next mounts hide.
  mount --bind -o X-mount.mkdir "$state/data" /run/data
  mount --bind -o X-mount.mkdir "$installed/engine/usr" /run/usr
  mount --bind /run/etc /etc
  mount -t tmpfs none /opt
  mount --bind -o ro /run/usr /usr
  exec env -i PATH=/usr/sbin:/usr/bin dockerd --config-file /etc/daemon.json --data-root /run/data --group root --bip 172.17.0.1/16 \
    --cgroup-parent "/$cgroup"
}

remove_containers() {
  docker ps --all --quiet | xargs --no-run-if-empty docker rm --force
  docker volume prune --all --force
  docker network prune --force
  docker image prune --force
}

# The first process of the new namespaces. Linux ends all others when it exits.
inside() {
  [ $$ = 1 ] || exit 2
  ip link set lo up
  mount -t tmpfs none /run
  mkdir -p /run/client/cli-plugins
  ln -s "$installed/engine/usr/bin/docker" /run/client/
  ln -s "$installed"/engine/usr/libexec/docker/cli-plugins/* /run/client/cli-plugins/
  export PATH=/run/client:$PATH DOCKER_CONFIG=/run/client DOCKER_HOST=unix:///run/docker.sock TMPDIR=$state/tmp
  export TESTCONTAINERS_RYUK_DISABLED=true TESTCONTAINERS_CHECKS_DISABLE=true TESTCONTAINERS_HOST_OVERRIDE=localhost
  # With cgroup v1, the containers stay below the caller's cgroups. With v2, a cgroup that has processes cannot limit its children.
  local namespaces=(--mount) engine code=0
  [ -f /sys/fs/cgroup/cgroup.controllers ] || namespaces+=(--cgroup)
  unshare "${namespaces[@]}" bash "$self" daemon > "$state/log" 2>&1 &
  engine=$!
  until docker info > /dev/null 2>&1; do
    kill -0 "$engine" 2> /dev/null || { tail "$state/log" >&2 && exit 1; }
    sleep 0.5
  done
  # An interrupted run leaves its stopped containers.
  remove_containers > /dev/null
  build_stand_ins > /dev/null
  "$@" || code=$?
  remove_containers > /dev/null
  docker builder prune --force --keep-storage 4GB > /dev/null
  kill "$engine" && wait "$engine"
  exit "$code"
}

clean_up() {
  jobs -pr | xargs --no-run-if-empty kill -KILL
  # A cgroup is busy until its processes have ended.
  for _ in {1..100}; do
    find /sys/fs/cgroup -depth -type d \( -name "$cgroup" -o -path "*/$cgroup/*" \) -delete 2> /dev/null && break
    sleep 0.2
  done
  rm -rf --one-file-system "$state/tmp"
}

run() {
  install
  mkdir -p "$state"
  exec 9> "$state/lock"
  flock --nonblock 9 || { echo "Waiting for the other engine in $state." >&2 && flock 9; }
  trap clean_up EXIT
  trap 'exit 130' INT TERM HUP
  mkdir -p "$state"/{data,tmp}
  setpriv --pdeathsig KILL unshare --net --mount --uts --ipc --pid --mount-proc --kill-child bash "$self" inside "$@" <&0 &
  wait $!
}

case ${1:-} in
  install | run | inside) "$@" ;;
  daemon) [ "$PPID" = 1 ] && [ -d /run/client ] && daemon ;;
  *) sed -n '2,/^set/s/^# //p' "$self" >&2 && exit 2 ;;
esac
