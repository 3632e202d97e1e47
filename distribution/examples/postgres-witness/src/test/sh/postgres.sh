#!/bin/sh
# Runs a PostgreSQL server for tests on 127.0.0.1, with TLS and password authentication.
#
#   postgres.sh DIRECTORY PORT [SERVER-OPTION...]
#
# Prints "ready" once the server accepts connections. At the end of standard input, stops it without a checkpoint, as in
# a crash, so that it never outlives a test. DIRECTORY holds the data, the certificate server.crt, and a Unix socket on
# which the superuser postgres needs no password.
set -eu
directory=$1 port=$2
shift 2
for bin in /usr/lib/postgresql/*/bin; do PATH=$bin:$PATH; done
command -v initdb >/dev/null || { echo "initdb not found; install the package postgresql" >&2; exit 1; }
cd "$directory"

# PostgreSQL refuses to run as root.
if [ "$(id -u)" = 0 ]; then
  chown postgres .
  run() { setpriv --reuid=postgres --regid=postgres --clear-groups "$@" >>log 2>&1; }
else
  run() { "$@" >>log 2>&1; }
fi
fail() {
  cat log >&2
  exit 1
}

if [ ! -d data ]; then
  run initdb --no-sync --no-locale -U postgres --auth-local=trust --auth-host=scram-sha-256 data || fail
  run openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=postgres \
    -addext subjectAltName=IP:127.0.0.1 -keyout data/server.key -out server.crt || fail
fi
trap 'run pg_ctl -D data stop -m immediate' EXIT
trap 'exit 1' HUP INT PIPE TERM
run pg_ctl -D data start -o "-h 127.0.0.1 -p $port -k '$PWD' --ssl=on --ssl_cert_file=../server.crt $*" || fail
echo ready
cat >/dev/null
