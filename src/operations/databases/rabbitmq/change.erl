% Adds and deletes replicas of many queues in one call. The rabbitmq-queues and rabbitmq-streams commands make the same
% changes, but for one queue at a time. profile.ts sets the variable Input to the changes, as base64-encoded JSON.
Apply = fun(#{<<"change">> := Change, <<"kind">> := Kind, <<"vhost">> := VHost, <<"name">> := Name, <<"node">> := Text}) ->
  Node = binary_to_existing_atom(Text),
  case {Change, Kind} of
    {<<"add">>, <<"quorum">>} -> rabbit_quorum_queue:add_member(VHost, Name, Node, promotable, 10000);
    {<<"delete">>, <<"quorum">>} -> rabbit_quorum_queue:delete_member(VHost, Name, Node);
    {<<"add">>, <<"stream">>} -> rabbit_stream_queue:add_replica(VHost, Name, Node);
    {<<"delete">>, <<"stream">>} -> rabbit_stream_queue:delete_replica(VHost, Name, Node)
  end
end,
[] = [{maps:get(<<"name">>, Each), Result} || Each <- rabbit_json:decode(base64:decode(Input)), Result <- [Apply(Each)], Result =/= ok],
ok.
