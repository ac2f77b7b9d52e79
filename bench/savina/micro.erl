%% The microbenchmarks.
-module(micro).
-export([pingpong/1, ring/1, counting/1, throughput/1, creation/1, fibonacci/1, chameneos/1, big/1]).
-import(savina, [collect/1, report/1, next/1]).

-define(RING_SIZE, 100).
-define(ADDERS, 60).
-define(CREATURES, 100).
-define(COLOURS, 3).
-define(PEERS, 120).

%% Ping-pong

pingpong(N) -> pinger(spawn(fun ponger/0), N, 0).

pinger(_, 0, Sum) -> Sum;
pinger(Ponger, Left, Sum) ->
    Ponger ! {ping, self(), Left},
    receive {pong, Value} -> pinger(Ponger, Value - 1, Sum + Value) end.

ponger() ->
    receive {ping, From, Value} -> From ! {pong, Value} end,
    ponger().

%% Thread ring

ring(N) ->
    Root = self(),
    Last = spawn(fun() -> receive {follow, Root, Next} -> ring_member(Root, Next) end end),
    First = lists:foldl(fun(_, Next) -> spawn(fun() -> ring_member(Root, Next) end) end, Last, lists:seq(2, ?RING_SIZE)),
    Last ! {follow, Root, First},
    Last ! {token, N, 0},
    collect(1).

ring_member(Root, Next) ->
    receive
        {token, 0, Sum} -> Root ! {subtotal, Sum};
        {token, Left, Sum} -> Next ! {token, Left - 1, Sum + Left}
    end,
    ring_member(Root, Next).

%% Counting

counting(N) ->
    Counter = spawn(fun() -> counter(0) end),
    increment(Counter, N),
    report([Counter]).

increment(_, 0) -> ok;
increment(Counter, Left) -> Counter ! increment, increment(Counter, Left - 1).

counter(Count) ->
    receive
        increment -> counter(Count + 1);
        {report, To} -> To ! {subtotal, Count}
    end.

%% Fork-join throughput

throughput(N) ->
    Adders = [spawn(fun() -> adder(0) end) || _ <- lists:seq(1, ?ADDERS)],
    send_numbers(Adders, 1, N),
    report(Adders).

send_numbers(_, I, N) when I > N -> ok;
send_numbers(Adders, I, N) ->
    [Adder ! {number, I} || Adder <- Adders],
    send_numbers(Adders, I + 1, N).

adder(Sum) ->
    receive
        {number, Value} -> adder(Sum + Value);
        {report, To} -> To ! {subtotal, Sum}
    end.

%% Fork-join creation

creation(N) ->
    create(self(), 1, N),
    collect(N).

create(_, I, N) when I > N -> ok;
create(Root, I, N) ->
    spawn(fun() -> Root ! {subtotal, I} end),
    create(Root, I + 1, N).

%% Fibonacci

fibonacci(N) ->
    spawn_term(self(), N),
    collect(1).

spawn_term(Parent, N) -> spawn(fun() -> Parent ! {subtotal, term(N)} end).

term(N) when N =< 2 -> 1;
term(N) ->
    spawn_term(self(), N - 1),
    spawn_term(self(), N - 2),
    collect(2).

%% Chameneos

chameneos(N) ->
    Mall = self(),
    [spawn(fun() -> creature(Mall, I rem ?COLOURS, 0) end) || I <- lists:seq(0, ?CREATURES - 1)],
    mall(N, none, ?CREATURES, 0).

mall(_, _, 0, Sum) -> Sum;
mall(Left, Waiting, Pending, Sum) ->
    receive
        {meet, From, _} when Left =:= 0 -> From ! {report, self()}, mall(Left, Waiting, Pending, Sum);
        {meet, From, _} when Waiting =:= none -> mall(Left, From, Pending, Sum);
        {meet, _, _} = Meet -> Waiting ! Meet, mall(Left - 1, none, Pending, Sum);
        {subtotal, Value} -> mall(Left, Waiting, Pending - 1, Sum + Value)
    end.

creature(Mall, Colour, Meetings) ->
    Mall ! {meet, self(), Colour},
    receive
        {meet, From, Other} ->
            New = complement(Colour, Other),
            From ! {change_colour, New},
            creature(Mall, New, Meetings + 1);
        {change_colour, New} -> creature(Mall, New, Meetings + 1);
        {report, To} -> To ! {subtotal, Meetings}
    end.

complement(Same, Same) -> Same;
complement(A, B) -> ?COLOURS - A - B.

%% Big

-record(peer, {root, all, id}).

big(N) ->
    Root = self(),
    Peers = [spawn(fun() -> new_peer(Root, Id, N) end) || Id <- lists:seq(1, ?PEERS)],
    All = list_to_tuple(Peers),
    [Peer ! {neighbours, All} || Peer <- Peers],
    collect(?PEERS).

new_peer(Root, Id, N) ->
    receive {neighbours, All} -> ping_next(#peer{root = Root, all = All, id = Id}, Id, N, 0) end.

ping_next(Peer, Seed, 0, Sum) ->
    Peer#peer.root ! {subtotal, Sum},
    peer(Peer, Seed, 0, Sum);
ping_next(Peer, Seed, Left, Sum) ->
    Random = next(Seed),
    element(Random rem ?PEERS + 1, Peer#peer.all) ! {ping, self(), Left},
    peer(Peer, Random, Left, Sum).

peer(Peer, Seed, Left, Sum) ->
    receive
        {ping, From, Value} -> From ! {pong, Value * Peer#peer.id}, peer(Peer, Seed, Left, Sum);
        {pong, Value} -> ping_next(Peer, Seed, Left - 1, Sum + Value)
    end.
