%% The workloads of concurrency.
-module(concurrency).
-export([dictionary/1, buffer/1, philosophers/1, barber/1, smokers/1, bank/1]).
-import(savina, [collect/1, report/1, next/1]).

-define(CLIENTS, 20).
-define(KEYS_PER_CLIENT, 500).
-define(WRITE_PERCENT, 10).
-define(PRODUCERS, 40).
-define(CONSUMERS, 40).
-define(BUFFER_SIZE, 50).
-define(PHILOSOPHERS, 20).
-define(SEATS, 20).
-define(CUSTOMERS_AT_ONCE, 25).
-define(SMOKERS, 200).
-define(ACCOUNTS, 1000).
-define(PAYERS, (?ACCOUNTS * 8 div 10)).
-define(MAX_AMOUNT, 1000).

%% Concurrent dictionary

dictionary(N) ->
    Root = self(),
    Dictionary = spawn(fun() -> entries(#{}) end),
    [spawn(fun() -> Root ! {subtotal, client(Dictionary, Id, Id, N, 0)} end) || Id <- lists:seq(1, ?CLIENTS)],
    collect(?CLIENTS).

entries(Entries) ->
    receive
        {read, From, Key} -> From ! {number, maps:get(Key, Entries, 0)}, entries(Entries);
        {write, From, Key, Value} -> From ! {number, Value}, entries(Entries#{Key => Value})
    end.

client(_, _, _, 0, Sum) -> Sum;
client(Dictionary, Id, Seed, Left, Sum) ->
    ForKey = next(Seed),
    ForWrite = next(ForKey),
    Key = Id * ?KEYS_PER_CLIENT + ForKey rem ?KEYS_PER_CLIENT,
    case ForWrite rem 100 < ?WRITE_PERCENT of
        true -> Dictionary ! {write, self(), Key, Left};
        false -> Dictionary ! {read, self(), Key}
    end,
    receive {number, Value} -> client(Dictionary, Id, ForWrite, Left - 1, Sum + Value) end.

%% Bounded buffer

-record(buffer, {items = queue:new(), size = 0, idle, paused = queue:new(), producing = ?PRODUCERS}).

buffer(N) ->
    Manager = self(),
    Consumers = [spawn(fun() -> consumer(Manager, 0) end) || _ <- lists:seq(1, ?CONSUMERS)],
    [spawn(fun() -> producer(Manager, N) end) ! produce || _ <- lists:seq(1, ?PRODUCERS)],
    manager(#buffer{idle = queue:from_list(Consumers)}).

manager(B) ->
    receive
        {item, From, Value} -> manager(pace(From, store(Value, B)));
        {available, Consumer} -> finish_if_drained(resume(take(Consumer, B)));
        exhausted -> finish_if_drained(B#buffer{producing = B#buffer.producing - 1})
    end.

store(Value, #buffer{items = Items, size = Size, idle = Idle} = B) ->
    case queue:out(Idle) of
        {{value, Consumer}, Rest} -> Consumer ! {number, Value}, B#buffer{idle = Rest};
        {empty, _} -> B#buffer{items = queue:in(Value, Items), size = Size + 1}
    end.

pace(Producer, #buffer{size = Size, paused = Paused} = B) when Size >= ?BUFFER_SIZE - ?PRODUCERS ->
    B#buffer{paused = queue:in(Producer, Paused)};
pace(Producer, B) -> Producer ! produce, B.

take(Consumer, #buffer{items = Items, size = Size, idle = Idle} = B) ->
    case queue:out(Items) of
        {{value, Value}, Rest} -> Consumer ! {number, Value}, B#buffer{items = Rest, size = Size - 1};
        {empty, _} -> B#buffer{idle = queue:in(Consumer, Idle)}
    end.

resume(B) ->
    case queue:out(B#buffer.paused) of
        {{value, Producer}, Rest} -> Producer ! produce, B#buffer{paused = Rest};
        {empty, _} -> B
    end.

finish_if_drained(#buffer{producing = Producing, idle = Idle} = B) ->
    case Producing =:= 0 andalso queue:len(Idle) =:= ?CONSUMERS of
        true -> report(queue:to_list(Idle));
        false -> manager(B)
    end.

producer(Manager, Left) ->
    receive
        produce when Left =:= 0 -> Manager ! exhausted;
        produce -> Manager ! {item, self(), Left}, producer(Manager, Left - 1)
    end.

consumer(Manager, Sum) ->
    receive
        {number, Value} -> Manager ! {available, self()}, consumer(Manager, Sum + Value);
        {report, To} -> To ! {subtotal, Sum}
    end.

%% Dining philosophers

philosophers(N) ->
    Arbiter = self(),
    [spawn(fun() -> philosopher(Arbiter, Seat, N) end) || Seat <- lists:seq(0, ?PHILOSOPHERS - 1)],
    fork_arbiter(erlang:make_tuple(?PHILOSOPHERS, false), ?PHILOSOPHERS, 0).

fork_arbiter(_, 0, Sum) -> Sum;
fork_arbiter(Taken, Seated, Sum) ->
    receive
        {hungry, From, Seat} ->
            case element(left(Seat), Taken) orelse element(right(Seat), Taken) of
                true -> From ! denied, fork_arbiter(Taken, Seated, Sum);
                false -> From ! granted, fork_arbiter(set_forks(Seat, Taken, true), Seated, Sum)
            end;
        {eaten, Seat, Meal} -> fork_arbiter(set_forks(Seat, Taken, false), Seated, Sum + Meal);
        leave_table -> fork_arbiter(Taken, Seated - 1, Sum)
    end.

left(Seat) -> Seat + 1.

right(Seat) -> (Seat + 1) rem ?PHILOSOPHERS + 1.

set_forks(Seat, Taken, Value) -> setelement(left(Seat), setelement(right(Seat), Taken, Value), Value).

philosopher(Arbiter, _, 0) -> Arbiter ! leave_table;
philosopher(Arbiter, Seat, Left) ->
    Arbiter ! {hungry, self(), Seat},
    receive
        granted -> Arbiter ! {eaten, Seat, Left}, philosopher(Arbiter, Seat, Left - 1);
        denied -> philosopher(Arbiter, Seat, Left)
    end.

%% Sleeping barber

barber(N) ->
    Barber = spawn(fun() -> cut(1) end),
    Room = spawn(fun() -> waiting_room(Barber, queue:new(), 0, false) end),
    ToCome = lists:foldl(fun(_, Left) -> send_customer(Room, Left) end, N, lists:seq(1, ?CUSTOMERS_AT_ONCE)),
    factory(Room, ToCome, N, 0).

factory(_, _, 0, Sum) -> Sum;
factory(Room, ToCome, Pending, Sum) ->
    receive
        {turned_away, Customer} -> Room ! {enter, Customer}, factory(Room, ToCome, Pending, Sum);
        {subtotal, Value} -> factory(Room, send_customer(Room, ToCome), Pending - 1, Sum + Value)
    end.

send_customer(_, 0) -> 0;
send_customer(Room, ToCome) ->
    Factory = self(),
    Room ! {enter, spawn(fun() -> customer(Factory, ToCome, 0) end)},
    ToCome - 1.

waiting_room(Barber, Waiting, Count, Awake) ->
    receive
        {enter, Customer} when not Awake ->
            Barber ! {serve, Customer, self(), false},
            waiting_room(Barber, Waiting, Count, true);
        {enter, Customer} when Count =:= ?SEATS ->
            Customer ! room_full,
            waiting_room(Barber, Waiting, Count, Awake);
        {enter, Customer} ->
            Customer ! take_seat,
            waiting_room(Barber, queue:in(Customer, Waiting), Count + 1, Awake);
        next_customer when Count =:= 0 -> waiting_room(Barber, Waiting, Count, false);
        next_customer ->
            {{value, Customer}, Rest} = queue:out(Waiting),
            Barber ! {serve, Customer, self(), true},
            waiting_room(Barber, Rest, Count - 1, true)
    end.

cut(Ordinal) ->
    receive
        {serve, Customer, Room, Waited} ->
            Customer ! cut_begun,
            Customer ! {cut_done, Ordinal, Waited},
            Room ! next_customer,
            cut(Ordinal + 1)
    end.

customer(Factory, Id, Sum) ->
    receive
        room_full -> Factory ! {turned_away, self()}, customer(Factory, Id, Sum);
        cut_begun -> customer(Factory, Id, Sum + Id);
        {cut_done, Ordinal, Waited} ->
            Waited andalso receive take_seat -> true end,
            Factory ! {subtotal, Sum + Ordinal}
    end.

%% Cigarette smokers

smokers(N) ->
    Arbiter = self(),
    Smokers = [spawn(fun() -> smoker(Arbiter, Id, 0) end) || Id <- lists:seq(1, ?SMOKERS)],
    offer(list_to_tuple(Smokers), 1, N),
    report(Smokers).

offer(_, _, 0) -> ok;
offer(Smokers, Seed, Left) ->
    Random = next(Seed),
    element(Random rem ?SMOKERS + 1, Smokers) ! {number, Left},
    receive started_smoking -> offer(Smokers, Random, Left - 1) end.

smoker(Arbiter, Id, Sum) ->
    receive
        {number, Value} -> Arbiter ! started_smoking, smoker(Arbiter, Id, Sum + Id * Value);
        {report, To} -> To ! {subtotal, Sum}
    end.

%% Bank transactions

bank(N) ->
    Teller = self(),
    Accounts = [spawn(fun() -> account(Teller, Id, 0) end) || Id <- lists:seq(1, ?ACCOUNTS)],
    order_transfers(list_to_tuple(Accounts), 1, N),
    await_transfers(N),
    report(Accounts).

order_transfers(_, _, 0) -> ok;
order_transfers(Accounts, Seed, Left) ->
    ForPayer = next(Seed),
    ForPayee = next(ForPayer),
    ForAmount = next(ForPayee),
    Payer = ForPayer rem ?PAYERS,
    Payee = Payer + 1 + ForPayee rem (?ACCOUNTS - Payer - 1),
    element(Payer + 1, Accounts) ! {transfer, element(Payee + 1, Accounts), 1 + ForAmount rem ?MAX_AMOUNT},
    order_transfers(Accounts, ForAmount, Left - 1).

await_transfers(0) -> ok;
await_transfers(Open) -> receive transferred -> await_transfers(Open - 1) end.

account(Teller, Id, Balance) ->
    receive
        {transfer, Payee, Amount} ->
            %% With a new reference, the receive skips the messages that are already waiting.
            Ref = make_ref(),
            Payee ! {deposit, self(), Ref, Amount},
            receive {deposited, Ref} -> Teller ! transferred end,
            account(Teller, Id, Balance - Amount);
        {deposit, Payer, Ref, Amount} -> Payer ! {deposited, Ref}, account(Teller, Id, Balance + Amount);
        {report, To} -> To ! {subtotal, Id * Balance}
    end.
