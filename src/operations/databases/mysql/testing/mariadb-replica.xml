<?xml version="1.0"?>

<resultset statement="SHOW ALL SLAVES STATUS" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="Connection_name"></field>
	<field name="Slave_SQL_State">Slave has read all relay log; waiting for more updates</field>
	<field name="Slave_IO_State">Waiting for master to send event</field>
	<field name="Master_Host">mariadb-0.mariadb</field>
	<field name="Master_User">root</field>
	<field name="Master_Port">3306</field>
	<field name="Connect_Retry">2</field>
	<field name="Master_Log_File">binlog.000001</field>
	<field name="Read_Master_Log_Pos">616</field>
	<field name="Relay_Log_File">relay.000002</field>
	<field name="Relay_Log_Pos">912</field>
	<field name="Relay_Master_Log_File">binlog.000001</field>
	<field name="Slave_IO_Running">Yes</field>
	<field name="Slave_SQL_Running">Yes</field>
	<field name="Replicate_Do_DB"></field>
	<field name="Replicate_Ignore_DB"></field>
	<field name="Replicate_Do_Table"></field>
	<field name="Replicate_Ignore_Table"></field>
	<field name="Replicate_Wild_Do_Table"></field>
	<field name="Replicate_Wild_Ignore_Table"></field>
	<field name="Last_Errno">0</field>
	<field name="Last_Error"></field>
	<field name="Skip_Counter">0</field>
	<field name="Exec_Master_Log_Pos">616</field>
	<field name="Relay_Log_Space">1211</field>
	<field name="Until_Condition">None</field>
	<field name="Until_Log_File"></field>
	<field name="Until_Log_Pos">0</field>
	<field name="Master_SSL_Allowed">No</field>
	<field name="Master_SSL_CA_File"></field>
	<field name="Master_SSL_CA_Path"></field>
	<field name="Master_SSL_Cert"></field>
	<field name="Master_SSL_Cipher"></field>
	<field name="Master_SSL_Key"></field>
	<field name="Seconds_Behind_Master">0</field>
	<field name="Master_SSL_Verify_Server_Cert">No</field>
	<field name="Last_IO_Errno">0</field>
	<field name="Last_IO_Error"></field>
	<field name="Last_SQL_Errno">0</field>
	<field name="Last_SQL_Error"></field>
	<field name="Replicate_Ignore_Server_Ids"></field>
	<field name="Master_Server_Id">100</field>
	<field name="Master_SSL_Crl"></field>
	<field name="Master_SSL_Crlpath"></field>
	<field name="Using_Gtid">Slave_Pos</field>
	<field name="Gtid_IO_Pos">0-100-2</field>
	<field name="Replicate_Do_Domain_Ids"></field>
	<field name="Replicate_Ignore_Domain_Ids"></field>
	<field name="Parallel_Mode">optimistic</field>
	<field name="SQL_Delay">0</field>
	<field name="SQL_Remaining_Delay" xsi:nil="true" />
	<field name="Slave_SQL_Running_State">Slave has read all relay log; waiting for more updates</field>
	<field name="Slave_DDL_Groups">2</field>
	<field name="Slave_Non_Transactional_Groups">0</field>
	<field name="Slave_Transactional_Groups">0</field>
	<field name="Replicate_Rewrite_DB"></field>
	<field name="Retried_transactions">0</field>
	<field name="Max_relay_log_size">1073741824</field>
	<field name="Executed_log_entries">11</field>
	<field name="Slave_received_heartbeats">0</field>
	<field name="Slave_heartbeat_period">30.000</field>
	<field name="Gtid_Slave_Pos">0-100-2</field>
  </row>
</resultset>
<?xml version="1.0"?>

<resultset statement="SHOW BINARY LOGS" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="Log_name">binlog.000001</field>
	<field name="File_size">325</field>
  </row>
</resultset>
<?xml version="1.0"?>

<resultset statement="SELECT @@version AS version, @@gtid_binlog_pos AS gtid_binlog_pos, @@gtid_slave_pos AS gtid_slave_pos" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="version">10.11.19-MariaDB-0+deb12u1-log</field>
	<field name="gtid_binlog_pos"></field>
	<field name="gtid_slave_pos">0-100-2</field>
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
	<field name="Value">ON</field>
  </row>

  <row>
	<field name="Variable_name">server_id</field>
	<field name="Value">101</field>
  </row>

  <row>
	<field name="Variable_name">wsrep_on</field>
	<field name="Value">OFF</field>
  </row>
</resultset>
