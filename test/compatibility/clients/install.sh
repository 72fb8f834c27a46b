#!/usr/bin/env bash
# Installs the third-party clients for test/compatibility/clients into test/compatibility/clients/.cache: kcat (Debian), Apache Kafka's tools and clients (Maven),
# aiokafka and confluent-kafka (PyPI), franz-go and sarama (Go), Prometheus, zsh and fish (Debian). Lists clients that cannot be installed; the tests skip them with a message.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
mkdir -p .cache
missing=()

if ! command -v kcat > /dev/null; then
  if command -v apt-get > /dev/null && [ "$(id -u)" = 0 ]; then
    { apt-get update -qq && apt-get install -y -qq kcat; } > .cache/kcat.log 2>&1 || true
  fi
  command -v kcat > /dev/null || missing+=("kcat: apt-get install kcat")
fi

for shell in zsh fish; do
  command -v "$shell" > /dev/null && continue
  if command -v apt-get > /dev/null && [ "$(id -u)" = 0 ]; then
    { apt-get update -qq && apt-get install -y -qq "$shell"; } > ".cache/$shell.log" 2>&1 || true
  fi
  command -v "$shell" > /dev/null || missing+=("$shell: apt-get install $shell")
done

# Each mark contains the installed versions, so that a change installs them again.
install_jars() { # folder with a pom.xml, description
  cmp -s "$1/pom.xml" ".cache/$1/.installed" && return
  rm -rf ".cache/$1" # Jars of an earlier version would stay on the class path.
  mvn -q -B -f "$1/pom.xml" dependency:copy-dependencies -DoutputDirectory="$PWD/.cache/$1" > ".cache/$1.log" 2>&1 &&
    cp "$1/pom.xml" ".cache/$1/.installed" || missing+=("$2: need java 17 and mvn (see .cache/$1.log)")
}
install_jars java "Apache Kafka's tools"
install_jars mirror-maker "MirrorMaker 2's jars"
if [ -f .cache/java/.installed ]; then
  javac -cp '.cache/java/*' -d .cache/java-programs java/*.java > .cache/javac.log 2>&1 || missing+=("programs for Apache Kafka's clients: need a JDK (see .cache/javac.log)")
fi

if ! cmp -s python/requirements.txt .cache/python/.installed; then
  if command -v python3 > /dev/null; then
    { python3 -m venv .cache/python && .cache/python/bin/pip install -q --disable-pip-version-check --only-binary :all: -r python/requirements.txt; } > .cache/python.log 2>&1 &&
      cp python/requirements.txt .cache/python/.installed
  fi
  [ -f .cache/python/.installed ] || missing+=("aiokafka and confluent-kafka: need python3 with venv (see .cache/python.log)")
fi

if command -v go > /dev/null; then
  mkdir -p .cache/go
  # The last command builds franz-go's own tests.
  (cd go && go mod download && go build -o ../.cache/go/ ./... && go test -c -o ../.cache/go/franz-tests github.com/twmb/franz-go/pkg/kgo) > .cache/go.log 2>&1 ||
    missing+=("franz-go and sarama: see .cache/go.log")
else
  missing+=("franz-go and sarama: need go 1.26 or later")
fi

# Unpack the package without installing it, because that would start a service.
if ! command -v prometheus > /dev/null && [ ! -x .cache/prometheus/usr/bin/prometheus ]; then
  if command -v apt-get > /dev/null; then
    mkdir -p .cache/prometheus
    (cd .cache/prometheus && { [ "$(id -u)" != 0 ] || apt-get update -qq; } && apt-get download -qq prometheus && dpkg -x prometheus_*.deb . && rm prometheus_*.deb) > .cache/prometheus.log 2>&1 || true
  fi
  [ -x .cache/prometheus/usr/bin/prometheus ] || missing+=("Prometheus: apt-get install prometheus (see .cache/prometheus.log)")
fi

if [ ${#missing[@]} -gt 0 ]; then
  printf 'left out:\n'
  printf '  %s\n' "${missing[@]}"
else
  echo 'all third-party clients are installed'
fi
