# shellcheck shell=sh
# Prints the first certificate of each file in these directories, and the public half of each private key.
for directory; do
  for file in "$directory"/* "$directory"/*/*; do
    { [ -f "$file" ] && [ -r "$file" ]; } || continue
    echo "@file $file"
    sed -n '/-BEGIN CERTIFICATE-/,/-END CERTIFICATE-/{p;/-END CERTIFICATE-/q;}' "$file"
    echo
    if grep -q 'PRIVATE KEY-' "$file"; then openssl pkey -in "$file" -passin pass: -pubout 2>/dev/null; fi
  done
done
:
