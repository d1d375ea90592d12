/**
 * A minimal `nslookup NAME` that uses the system resolver. It is needed when host binaries run in place of an image
 * that ships nslookup, and the host has no nslookup.
 */
export const NSLOOKUP = `#!/bin/sh
name=
for word in "$@"; do
  case "$word" in
    -*) echo "nslookup: this minimal replacement supports no options: $word" >&2; exit 1 ;;
    *) name=\${name:-$word} ;;
  esac
done
[ -n "$name" ] || { echo 'Usage: nslookup HOST' >&2; exit 1; }
server=$(sed -n 's/^nameserver[[:space:]]*//p' /etc/resolv.conf | head -n 1)
printf 'Server:\\t\\t%s\\nAddress:\\t%s:53\\n\\n' "$server" "$server"
found=$(getent ahosts "$name") || { echo "** server can't find $name: NXDOMAIN"; exit 1; }
canonical=$(echo "$found" | sed -n '1s/^[^ ]* *[^ ]* *//p')
echo "$found" | cut -d ' ' -f 1 | sort -u | while read -r address; do
  printf 'Name:\\t%s\\nAddress: %s\\n' "\${canonical:-$name}" "$address"
done
`;

/** Configuration files that make the host's nginx use the same config and content paths as the `nginx` image. */
export const NGINX_FILES: Readonly<Record<string, string>> = {
  '/etc/nginx/nginx.conf': `user nginx;
worker_processes auto;
pid /run/nginx.pid;
error_log /dev/stderr notice;
events {}
http {
  include /etc/nginx/mime.types;
  default_type application/octet-stream;
  access_log /dev/stdout;
  sendfile on;
  include /etc/nginx/conf.d/*.conf;
}
`,
  '/etc/nginx/conf.d/default.conf': `server {
  listen 80;
  location / {
    root /usr/share/nginx/html;
    index index.html index.htm;
  }
}
`,
};
