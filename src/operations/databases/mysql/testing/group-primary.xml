<?xml version="1.0"?>

<resultset statement="SHOW REPLICA STATUS " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"></resultset>
<?xml version="1.0"?>

<resultset statement="SELECT member_id, member_host, member_state, member_role, member_version FROM performance_schema.replication_group_members " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="member_id">1032f92a-011b-11f2-a55a-86b8c06b7567</field>
	<field name="member_host">mysql-group-replication-0.mysql-group-replication</field>
	<field name="member_state">ONLINE</field>
	<field name="member_role">PRIMARY</field>
	<field name="member_version">9.5.0</field>
  </row>

  <row>
	<field name="member_id">1042df23-011b-11f2-a850-96f8f4ac8227</field>
	<field name="member_host">mysql-group-replication-1.mysql-group-replication</field>
	<field name="member_state">ONLINE</field>
	<field name="member_role">SECONDARY</field>
	<field name="member_version">9.5.0</field>
  </row>

  <row>
	<field name="member_id">10451123-011b-11f2-9054-0ecceaf0ea6a</field>
	<field name="member_host">mysql-group-replication-2.mysql-group-replication</field>
	<field name="member_state">ONLINE</field>
	<field name="member_role">SECONDARY</field>
	<field name="member_version">9.5.0</field>
  </row>
</resultset>
<?xml version="1.0"?>

<resultset statement="SHOW BINARY LOGS " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="Log_name">binlog.000001</field>
	<field name="File_size">568</field>
	<field name="Encrypted">No</field>
  </row>
</resultset>
<?xml version="1.0"?>

<resultset statement="SELECT @@version AS version, @@global.gtid_executed AS gtid_executed " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="version">9.5.0</field>
	<field name="gtid_executed">6f1c1a52-7d3e-4b0a-9c55-2e8b1d4a7f90:1-2</field>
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
	<field name="Variable_name">group_replication_group_name</field>
	<field name="Value">6f1c1a52-7d3e-4b0a-9c55-2e8b1d4a7f90</field>
  </row>

  <row>
	<field name="Variable_name">group_replication_single_primary_mode</field>
	<field name="Value">ON</field>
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
	<field name="Value">1032f92a-011b-11f2-a55a-86b8c06b7567</field>
  </row>
</resultset>
