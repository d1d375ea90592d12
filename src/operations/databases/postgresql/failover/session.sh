# shellcheck shell=sh
# A standby refuses serializable transactions, and the user's timeout must not end a step.
export PGOPTIONS="${PGOPTIONS:-} -c default_transaction_isolation=read\\ committed -c statement_timeout=0"
