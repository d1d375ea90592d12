# shellcheck shell=sh
# secret NAME...: sets $secret to the first of these variables that is set, itself or through NAME_FILE.
secret() {
  secret='' secret_file=''
  for secret_name; do
    eval "secret=\${$secret_name:-} secret_file=\${${secret_name}_FILE:-}"
    [ -n "$secret" ] || [ ! -r "$secret_file" ] || IFS= read -r secret <"$secret_file" || :
    [ -z "$secret" ] || return 0
  done
}
