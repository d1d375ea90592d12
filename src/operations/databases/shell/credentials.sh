# shellcheck shell=sh
# secret NAME...: sets $secret to the first value found. For each NAME, it tries that variable, and then the file that
# NAME_FILE points to.
secret() {
  secret='' secret_file=''
  for secret_name; do
    eval "secret=\${$secret_name:-} secret_file=\${${secret_name}_FILE:-}"
    [ -n "$secret" ] || [ ! -r "$secret_file" ] || IFS= read -r secret <"$secret_file" || :
    [ -z "$secret" ] || return 0
  done
}
