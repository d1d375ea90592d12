<?xml version="1.0"?>

<resultset statement="SHOW REPLICA STATUS " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">
  <row>
	<field name="Replica_IO_State">Waiting for source to send event</field>
	<field name="Source_Host">mysql-0.mysql</field>
	<field name="Source_User">root</field>
	<field name="Source_Port">3306</field>
	<field name="Connect_Retry">2</field>
	<field name="Source_Log_File">binlog.000001</field>
	<field name="Read_Source_Log_Pos">554</field>
	<field name="Relay_Log_File">relay.000002</field>
	<field name="Relay_Log_Pos">765</field>
	<field name="Relay_Source_Log_File">binlog.000001</field>
	<field name="Replica_IO_Running">Yes</field>
	<field name="Replica_SQL_Running">Yes</field>
	<field name="Replicate_Do_DB"></field>
	<field name="Replicate_Ignore_DB"></field>
	<field name="Replicate_Do_Table"></field>
	<field name="Replicate_Ignore_Table"></field>
	<field name="Replicate_Wild_Do_Table"></field>
	<field name="Replicate_Wild_Ignore_Table"></field>
	<field name="Last_Errno">0</field>
	<field name="Last_Error"></field>
	<field name="Skip_Counter">0</field>
	<field name="Exec_Source_Log_Pos">554</field>
	<field name="Relay_Log_Space">966</field>
	<field name="Until_Condition">None</field>
	<field name="Until_Log_File"></field>
	<field name="Until_Log_Pos">0</field>
	<field name="Source_SSL_Allowed">Yes</field>
	<field name="Source_SSL_CA_File"></field>
	<field name="Source_SSL_CA_Path"></field>
	<field name="Source_SSL_Cert"></field>
	<field name="Source_SSL_Cipher"></field>
	<field name="Source_SSL_Key"></field>
	<field name="Seconds_Behind_Source">0</field>
	<field name="Source_SSL_Verify_Server_Cert">No</field>
	<field name="Last_IO_Errno">0</field>
	<field name="Last_IO_Error"></field>
	<field name="Last_SQL_Errno">0</field>
	<field name="Last_SQL_Error"></field>
	<field name="Replicate_Ignore_Server_Ids"></field>
	<field name="Source_Server_Id">100</field>
	<field name="Source_UUID">b0bb048d-011a-11f2-8495-b2bec11d49fa</field>
	<field name="Source_Info_File">mysql.slave_master_info</field>
	<field name="SQL_Delay">0</field>
	<field name="SQL_Remaining_Delay" xsi:nil="true" />
	<field name="Replica_SQL_Running_State">Replica has read all relay log; waiting for more updates</field>
	<field name="Source_Retry_Count">1000000</field>
	<field name="Source_Bind"></field>
	<field name="Last_IO_Error_Timestamp"></field>
	<field name="Last_SQL_Error_Timestamp"></field>
	<field name="Source_SSL_Crl"></field>
	<field name="Source_SSL_Crlpath"></field>
	<field name="Retrieved_Gtid_Set">b0bb048d-011a-11f2-8495-b2bec11d49fa:1-2</field>
	<field name="Executed_Gtid_Set">b0bb048d-011a-11f2-8495-b2bec11d49fa:1-2</field>
	<field name="Auto_Position">1</field>
	<field name="Replicate_Rewrite_DB"></field>
	<field name="Channel_Name"></field>
	<field name="Source_TLS_Version"></field>
	<field name="Source_public_key_path"></field>
	<field name="Get_Source_public_key">0</field>
	<field name="Network_Namespace"></field>
  </row>
</resultset>
<?xml version="1.0"?>

<resultset statement="SELECT member_id, member_host, member_state, member_role, member_version FROM performance_schema.replication_group_members " xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"></resultset>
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
	<field name="Value">ON</field>
  </row>

  <row>
	<field name="Variable_name">server_id</field>
	<field name="Value">101</field>
  </row>

  <row>
	<field name="Variable_name">server_uuid</field>
	<field name="Value">b0bb0219-011a-11f2-aece-0ae994100d9d</field>
  </row>
</resultset>
