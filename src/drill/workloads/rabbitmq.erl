% Runs in `erl -eval`, where records are not available, so AMQP methods are written as tuples.
Queue = <<"perdure-drill">>,
Connect = fun() ->
  {ok, _} = application:ensure_all_started(amqp_client),
  Address = os:getenv("PERDURE_HOST") ++ ":" ++ os:getenv("PERDURE_PORT"),
  {ok, Parameters} = amqp_uri:parse("amqp://" ++ os:getenv("PERDURE_LOGIN") ++ "@" ++ Address ++ "?connection_timeout=2000"),
  {ok, Connection} = amqp_connection:start(Parameters),
  {ok, Channel} = amqp_connection:open_channel(Connection),
  Channel
end,
% Declares the queue, and returns the number of ready messages. The delivery limit is high because the drill reads the
% same messages repeatedly, and each read counts as a delivery.
Declare = fun(Channel, Passive) ->
  Arguments = [{<<"x-queue-type">>, longstr, <<"quorum">>}, {<<"x-delivery-limit">>, long, 1000000}],
  {'queue.declare_ok', _, Ready, _} = amqp_channel:call(Channel, {'queue.declare', 0, Queue, Passive, true, false, false, false, Arguments}),
  Ready
end,
Persistent = rabbit_framing_amqp_0_9_1:decode_properties(60, <<16#1000:16, 2>>),
Answer = fun
  (Channel, "hello") ->
    amqp_channel:call(Channel, {'confirm.select', false}),
    amqp_channel:register_return_handler(Channel, self()),
    "ok";
  (Channel, Word) ->
    ok = amqp_channel:call(Channel, {'basic.publish', 0, <<>>, Queue, true, false}, {amqp_msg, Persistent, list_to_binary(Word)}),
    Confirmed = amqp_channel:wait_for_confirms(Channel),
    receive {{'basic.return', _, _, _, _}, _} -> "refused" after 0 -> if Confirmed -> "ok"; true -> "unknown" end end
end,
Serve = fun Next(Channel) ->
  case io:get_line("") of
    eof -> ok;
    Line -> Word = string:trim(Line), io:format("~s ~s~n", [Answer(Channel, Word), Word]), Next(Channel)
  end
end,
Take = fun Next(Channel, Count) ->
  case amqp_channel:call(Channel, {'basic.get', 0, Queue, false}) of
    {'basic.get_empty', _} -> Count;
    {_, {amqp_msg, _, Payload}} -> io:format("~s~n", [Payload]), Next(Channel, Count + 1)
  end
end,
% Reads Count messages through a subscription. This is faster than Take, where each basic.get costs a Raft commit. A
% subscription can prefetch at most 65535 messages, so Take reads the rest.
Consume = fun
  (_, 0) -> 0;
  (Channel, Count) ->
    amqp_channel:call(Channel, {'basic.qos', 0, Count, false}),
    amqp_channel:subscribe(Channel, {'basic.consume', 0, Queue, <<>>, false, false, false, false, []}, self()),
    [receive {{'basic.deliver', _, _, _, _, _}, {amqp_msg, _, Payload}} -> io:format("~s~n", [Payload]) end || _ <- lists:seq(1, Count)],
    Count
end,
% Prints all messages without acknowledging them, then closes the channel to requeue them. Waits until they are all back
% in the queue, so that the next reader misses none.
Read = fun(Channel) ->
  Count = Take(Channel, Consume(Channel, min(Declare(Channel, true), 65535))),
  ok = amqp_channel:close(Channel),
  Other = Connect(),
  Await = fun Again() -> Declare(Other, true) >= Count orelse (timer:sleep(100) == ok andalso Again()) end,
  Await()
end,
try
  case init:get_plain_arguments() of
    ["prepare"] -> Declare(Connect(), false);
    ["serve"] -> Serve(Connect());
    ["read"] -> Read(Connect())
  end,
  halt(0)
catch _:Error -> io:format(standard_error, "~0p~n", [Error]), halt(1) end.
