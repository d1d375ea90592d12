<?xml version="1.0"?>

<resultset statement="SHOW REPLICA STATUS " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"></resultset>
<?xml version="1.0"?>

<resultset statement="SELECT member_id, member_host, member_state, member_role, member_version FROM performance_schema.replication_group_members " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"></resultset>
<?xml version="1.0"?>

<resultset statement="SHOW BINARY LOGS " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="Log_name">binlog.000001</field>
	<field name="File_size">554</field>
	<field name="Encrypted">No</field>
  </row>
</resultset>
<?xml version="1.0"?>

<resultset statement="SELECT @@version AS version, @@global.gtid_executed AS gtid_executed " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="version">9.5.0</field>
	<field name="gtid_executed">b0bb048d-011a-11f2-8495-b2bec11d49fa:1-2</field>
  </row>
</resultset>
<?xml version="1.0"?>

<resultset statement="SHOW GLOBAL VARIABLES WHERE Variable_name IN
('server_id', 'server_uuid', 'datadir', 'read_only', 'log_bin', 'gtid_mode', 'wsrep_on', 'group_replication_group_name',
'group_replication_single_primary_mode')
" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="Variable_name">datadir</field>
	<field name="Value">/var/lib/mysql/data/</field>
  </row>

  <row>
	<field name="Variable_name">gtid_mode</field>
	<field name="Value">ON</field>
  </row>

  <row>
	<field name="Variable_name">log_bin</field>
	<field name="Value">ON</field>
  </row>

  <row>
	<field name="Variable_name">read_only</field>
	<field name="Value">OFF</field>
  </row>

  <row>
	<field name="Variable_name">server_id</field>
	<field name="Value">100</field>
  </row>

  <row>
	<field name="Variable_name">server_uuid</field>
	<field name="Value">b0bb048d-011a-11f2-8495-b2bec11d49fa</field>
  </row>
</resultset>
