% Adds and deletes replicas, as rabbitmq-queues and rabbitmq-streams do for one queue at a time. Input is base64 of JSON.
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
