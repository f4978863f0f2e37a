#!/usr/bin/env bash
# Prints the manual page of the binary $1: the help of each of its commands.
set -euo pipefail
binary=$1

describe() {
  local help
  help=$("$binary" "$@" --help)
  printf '.SS meridian %s\n.nf\n' "$*"
  # Nothing of it may be taken for a request to the typesetter.
  sed -e 's/\\/\\e/g' -e 's/-/\\-/g' -e "s/'/\\\\(aq/g" -e 's/^/\\\&/' <<<"$help"
  echo .fi
  for command in $(sed -n '/^[A-Z ]*COMMANDS:$/,$s/^  \([a-z][a-z0-9-]*\).*/\1/p' <<<"$help"); do describe "$@" "$command"; done
}

cat <<HEAD
.TH MERIDIAN 1 "" "$("$binary" --version)"
.SH NAME
meridian \- geo-replicated messaging mesh that speaks the Pulsar protocol
.SH FILES
.TP
/etc/meridian/meridian.conf
The settings of meridian.service.
.TP
/var/lib/meridian
Its data.
.SH COMMANDS
HEAD
describe
