#!/bin/sh
# backup.sh COMMAND...: runs the backup, with secrets if the user's own Secret has a passphrase for them.
set -eu
passphrase=/etc/writ/backup/passphrase
[ ! -s "$passphrase" ] || exec "$@" --secrets --passphrase-file "$passphrase"
echo "warning: this backup has no secrets; add the key backup-passphrase to the chart's existingSecret" >&2
exec "$@"
