# shellcheck shell=sh disable=SC2154,SC2034
# Defines SQL fragments for the accounts of clients, and for $holders, which adds MariaDB's roles.
# $login has an account's login as JSON, and $set_login takes it from @login. The health check's password is in a file of
# the data directory, and so belongs to the data.
clients="user NOT IN ('healthcheck', 'perdure_restore', 'mariadb.sys', 'mysql.sys', 'mysql.session', 'mysql.infoschema')"
holders=$clients
case $version in
  *MariaDB*)
    accounts=mysql.global_priv clients="$clients AND priv NOT RLIKE '\"is_role\": *true'" fields=''
    for field in plugin authentication_string auth_or account_locked password_last_changed password_lifetime \
      ssl_type ssl_cipher x509_issuer x509_subject max_user_connections default_role; do
      fields="${fields:+$fields, }'$field', JSON_EXTRACT(priv, '\$.$field')"
    done
    login="JSON_COMPACT(JSON_OBJECT($fields))" logs_in="priv NOT RLIKE '\"account_locked\": *true'"
    set_login='priv = JSON_COMPACT(JSON_MERGE_PATCH(priv, @login))'
    lock="priv = JSON_COMPACT(JSON_MERGE_PATCH(priv, '{\"account_locked\":true}'))"
    ;;
  *)
    accounts=mysql.user logs_in="account_locked = 'N'" lock="account_locked = 'Y'"
    login="JSON_OBJECT('plugin', plugin, 'hash', HEX(authentication_string), 'locked', account_locked, 'expired', password_expired,
      'tls', CONCAT(ssl_type), 'cipher', HEX(ssl_cipher), 'issuer', HEX(x509_issuer), 'subject', HEX(x509_subject), 'sessions', max_user_connections,
      'changed', UNIX_TIMESTAMP(password_last_changed), 'attributes', JSON_OBJECT('additional_password', user_attributes->'\$.additional_password',
      'Restrictions', user_attributes->'\$.Restrictions'))"
    field() { printf "NULLIF(JSON_UNQUOTE(JSON_EXTRACT(@login, '\$.%s')), 'null')" "$1"; }
    set_login="plugin = $(field plugin), authentication_string = UNHEX($(field hash)), account_locked = $(field locked),
      password_expired = $(field expired), password_last_changed = FROM_UNIXTIME(CAST($(field changed) AS UNSIGNED)),
      ssl_type = $(field tls), ssl_cipher = UNHEX($(field cipher)), x509_issuer = UNHEX($(field issuer)),
      x509_subject = UNHEX($(field subject)), max_user_connections = $(field sessions),
      user_attributes = NULLIF(JSON_MERGE_PATCH(IFNULL(user_attributes, '{}'), $(field attributes)), JSON_OBJECT())"
    ;;
esac
