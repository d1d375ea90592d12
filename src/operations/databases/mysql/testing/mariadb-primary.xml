<?xml version="1.0"?>

<resultset statement="SHOW ALL SLAVES STATUS" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"></resultset>
<?xml version="1.0"?>

<resultset statement="SHOW BINARY LOGS" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="Log_name">binlog.000001</field>
	<field name="File_size">616</field>
  </row>
</resultset>
<?xml version="1.0"?>

<resultset statement="SELECT @@version AS version, @@gtid_binlog_pos AS gtid_binlog_pos, @@gtid_slave_pos AS gtid_slave_pos" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="version">10.11.19-MariaDB-0+deb12u1-log</field>
	<field name="gtid_binlog_pos">0-100-2</field>
	<field name="gtid_slave_pos"></field>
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
	<field name="Variable_name">wsrep_on</field>
	<field name="Value">OFF</field>
  </row>
</resultset>
