% Runs on one node, and describes the whole cluster. Remote calls use only named functions. An anonymous function (fun)
% might not run on a node with a different Erlang version.
Call = fun(Node, M, F, A) -> rpc:call(Node, M, F, A, 3000) end,
Members = rabbit_nodes:list_members(),
Reachable = [N || N <- Members, lists:member(N, [node() | nodes()]), is_list(Call(N, rabbit_misc, version, []))],
Running = [N || N <- Reachable, Call(N, rabbit, is_running, []) =:= true],
lists:member(node(), Running) orelse error(rabbit_is_not_running),
Nodes = [case lists:member(N, Reachable) of
  false -> #{node => N};
  true -> #{node => N, running => lists:member(N, Running), booting => Call(N, rabbit, is_booting, []) =:= true,
    host => list_to_binary(element(2, Call(N, inet, gethostname, []))),
    version => list_to_binary(Call(N, rabbit_misc, version, [])),
    maintenance => rabbit_maintenance:is_being_drained_local_read(N)}
  end || N <- Members],
States = maps:from_list([{{element(1, Row), N}, Row} || N <- Running, Rows <- [Call(N, ets, tab2list, [ra_state])], is_list(Rows), Row <- Rows]),
StateOf = fun(Id) -> case States of #{Id := Row} -> element(2, Row); _ -> down end end,
Metric = fun({_, N} = Id, Key) -> case Call(N, ra, key_metrics, [Id]) of #{Key := Value} -> Value; _ -> null end end,
% Polls a replica's log position up to four times, until it reaches Target. Target is the leader's position, read once
% beforehand. Under load the leader keeps advancing, so even a healthy replica would trail a fresh reading.
Reach = fun(Target, Read) ->
  lists:foldl(fun(Wait, Last) when Last =:= first; is_integer(Target), is_integer(Last), Last < Target -> timer:sleep(Wait), Read(); (_, Last) -> Last end, first, [0, 20, 100, 200])
end,
Lag = fun(Target, Read) -> case Reach(Target, Read) of At when is_integer(At), is_integer(Target) -> max(0, Target - At); _ -> null end end,
Raft = fun(Name, On) ->
  Leader = [N || N <- On, StateOf({Name, N}) =:= leader],
  Target = case Leader of [L] -> Metric({Name, L}, commit_index); _ -> null end,
  [case maps:get({Name, N}, States, none) of
    none -> #{node => N, state => down};
    Row -> #{node => N, state => element(2, Row), voter => not lists:member(element(tuple_size(Row), Row), [promotable, non_voter]),
      lag => case Leader of [N] -> 0; _ -> Lag(Target, fun() -> Metric({Name, N}, last_written_index) end) end}
  end || N <- On]
end,
Stream = fun(Id, On) ->
  Pids = case catch rabbit_stream_coordinator:members(Id) of {ok, Found} -> Found; _ -> #{} end,
  Offsets = fun() ->
    case [Call(node(P), osiris_writer, query_replication_state, [P]) || {P, writer} <- maps:values(Pids), is_pid(P)] of [#{} = All] -> All; _ -> #{} end
  end,
  Offset = fun(N) -> case Offsets() of #{N := {At, _}} -> At; _ -> null end end,
  Target = case [Offset(N) || {N, {_, writer}} <- maps:to_list(Pids)] of [End] -> End; _ -> null end,
  [case {lists:member(N, Running), maps:get(N, Pids, none)} of
    {true, {P, writer}} when is_pid(P) -> #{node => N, state => leader, lag => 0};
    {true, {P, _}} when is_pid(P) -> #{node => N, state => follower, lag => Lag(Target, fun() -> Offset(N) end)};
    _ -> #{node => N, state => down}
  end || N <- On]
end,
Queue = fun(Q) ->
  {resource, VHost, queue, Name} = amqqueue:get_name(Q),
  State = amqqueue:get_type_state(Q),
  On = case State of #{nodes := Map} when is_map(Map) -> maps:keys(Map); #{nodes := List} -> List; _ -> [] end,
  Size = fun(Argument, Default) -> case lists:keyfind(Argument, 1, amqqueue:get_arguments(Q)) of {_, _, Given} -> Given; _ -> Default end end,
  maps:merge(#{vhost => VHost, name => Name}, case amqqueue:get_type(Q) of
    rabbit_quorum_queue -> #{kind => quorum, replicas => Raft(element(1, amqqueue:get_pid(Q)), On),
      size => Size(<<"x-quorum-initial-group-size">>, application:get_env(rabbit, quorum_cluster_size, 3))};
    rabbit_stream_queue -> #{kind => stream, replicas => Stream(maps:get(name, State), On), size => Size(<<"x-initial-cluster-size">>, 3)};
    _ -> #{kind => classic, size => 1, replicas => [#{node => amqqueue:qnode(Q), state => leader}]}
  end)
end,
% Read both queue tables, because rabbit_amqqueue:list() omits queues whose node is down. With Mnesia, such queues are
% only in the durable table.
Records = maps:from_list([{amqqueue:get_name(Q), Q} || Q <- rabbit_db_queue:get_all_durable() ++ rabbit_db_queue:get_all()]),
% Skip exclusive queues, because RabbitMQ deletes them when their connection closes.
Queues = [Q || Q <- maps:values(Records), not is_pid(amqqueue:get_exclusive_owner(Q))],
Internal = [#{kind => internal, vhost => <<>>, name => Name, size => 0, replicas => Raft(Name, [N || {_, N} <- Ids])}
  || Name <- [rabbit_stream_coordinator | [rabbitmq_metadata || rabbit_feature_flags:is_enabled(khepri_db) =:= true]],
  Ids <- lists:sublist([Known || N <- Running, StateOf({Name, N}) =/= down, Known <- [Call(N, ra_leaderboard, lookup_members, [Name])], is_list(Known)], 1)],
% Inspect the queues in up to 64 parallel processes, so that the waits for slow replicas overlap.
Self = self(),
Workers = [spawn_link(fun() -> Self ! {self(), [Queue(Q) || Q <- Part]} end)
  || Part <- maps:values(maps:groups_from_list(fun(Q) -> erlang:phash2(amqqueue:get_name(Q), 64) end, Queues))],
Groups = lists:append([receive {Worker, Part} -> Part end || Worker <- Workers]),
Alarms = [#{node => N, resource => R} || {{resource_limit, R, N}, _} <- rabbit_alarm:get_alarms()],
Cluster = case rabbit_runtime_parameters:value_global(internal_cluster_id) of Text when is_binary(Text) -> Text; _ -> null end,
io:format("~nPERDURE ~s~n", [base64:encode(iolist_to_binary(rabbit_json:encode(#{id => Cluster, alarms => Alarms, nodes => Nodes, groups => Internal ++ Groups})))]).
