# shellcheck shell=sh
# Prints the ACL users, except the default one, whose password is the pod's. A server without ACL has none.
rules=$(cli ACL LIST)
case $rules in 'user '* | 'ERR unknown command'*) ;; *) printf '%s\n' "$rules" >&2; exit 1 ;; esac
printf '%s\n' "$rules" | while read -r kind user rule; do
  if [ "$kind" != user ] || [ "$user" = default ]; then continue; fi
  case " $rule " in *' on '*) enabled=1 ;; *) enabled=0 ;; esac
  row account "$(printf %s "$user" | od -An -v -tx1 | tr -d ' \n')" 00 $enabled "$(printf %s "$rule" | tr ' ' '\n' | sort | tr '\n' ,)"
done
