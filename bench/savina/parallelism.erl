%% The workloads of parallelism.
-module(parallelism).
-export([sieve/1, trapezoid/1, queens/1, radixsort/1]).
-import(savina, [collect/1, next/1]).

-define(PRIMES_PER_FILTER, 100).
-define(INTEGRATORS, 100).
-define(LOWER_BOUND, 1.0).
-define(UPPER_BOUND, 5.0).
-define(SOLVERS, 20).
-define(BOARD_SIZE, 10).
-define(SPLIT_DEPTH, 4).
-define(SORT_BITS, 16).

%% Sieve of Eratosthenes

sieve(N) ->
    First = spawn_filter(3),
    send_candidates(First, 5, N),
    First ! {end_of_numbers, self(), 0},
    collect(1).

send_candidates(_, Candidate, N) when Candidate >= N -> ok;
send_candidates(First, Candidate, N) -> First ! {number, Candidate}, send_candidates(First, Candidate + 2, N).

spawn_filter(Prime) -> spawn(fun() -> filter([Prime], 1, none, Prime) end).

%% The primes are in ascending order, because a small one rejects more candidates.
filter(Primes, Count, Next, Sum) ->
    receive
        {number, Value} = Number ->
            case divides(Primes, Value) of
                true -> filter(Primes, Count, Next, Sum + 1);
                false when Count < ?PRIMES_PER_FILTER -> filter(Primes ++ [Value], Count + 1, Next, Sum + Value);
                false when Next =:= none -> filter(Primes, Count, spawn_filter(Value), Sum);
                false -> Next ! Number, filter(Primes, Count, Next, Sum)
            end;
        {end_of_numbers, Root, Earlier} when Next =:= none -> Root ! {subtotal, Earlier + Sum};
        {end_of_numbers, Root, Earlier} -> Next ! {end_of_numbers, Root, Earlier + Sum}
    end.

divides([], _) -> false;
divides([Prime | _], Candidate) when Candidate rem Prime =:= 0 -> true;
divides([_ | Primes], Candidate) -> divides(Primes, Candidate).

%% Trapezoidal approximation

trapezoid(N) ->
    Root = self(),
    Part = (?UPPER_BOUND - ?LOWER_BOUND) / ?INTEGRATORS,
    [spawn(fun() -> Root ! {subtotal, integrate(?LOWER_BOUND + I * Part, Part / N, 0, N, 0.0)} end)
     || I <- lists:seq(0, ?INTEGRATORS - 1)],
    round(collect(?INTEGRATORS) * 1.0e6).

integrate(_, _, N, N, Sum) -> Sum;
integrate(From, Width, I, N, Sum) ->
    X = From + I * Width,
    integrate(From, Width, I + 1, N, Sum + (integrand(X) + integrand(X + Width)) / 2 * Width).

integrand(X) when is_float(X) -> math:sin(X * X * X - 1) / (X + 1) * math:sqrt(1 + math:exp(math:sqrt(2 * X))).

%% N-queens. A board lists the columns of its queens, the latest first.

queens(N) ->
    Master = self(),
    Solvers = list_to_tuple([spawn(fun() -> solver(Master) end) || _ <- lists:seq(1, ?SOLVERS)]),
    [deal(Solvers, Dealt, {board, []}) || Dealt <- lists:seq(0, N - 1)],
    master(Solvers, N, 0, 0).

deal(Solvers, Dealt, Board) -> element(Dealt rem ?SOLVERS + 1, Solvers) ! Board.

master(_, Done, Done, Solutions) -> Solutions + Done;
master(Solvers, Dealt, Done, Solutions) ->
    receive
        {board, _} = Board -> deal(Solvers, Dealt, Board), master(Solvers, Dealt + 1, Done, Solutions);
        solution -> master(Solvers, Dealt, Done, Solutions + 1);
        board_done -> master(Solvers, Dealt, Done + 1, Solutions)
    end.

solver(Master) ->
    receive {board, Columns} -> extend(Master, Columns, length(Columns), 0) end,
    Master ! board_done,
    solver(Master).

extend(Master, _, ?BOARD_SIZE, _) -> Master ! solution;
extend(_, _, _, ?BOARD_SIZE) -> ok;
extend(Master, Columns, Depth, Column) ->
    case is_safe(Columns, Column, 1) of
        false -> ok;
        true when Depth < ?SPLIT_DEPTH -> Master ! {board, [Column | Columns]};
        true -> extend(Master, [Column | Columns], Depth + 1, 0)
    end,
    extend(Master, Columns, Depth, Column + 1).

is_safe([], _, _) -> true;
is_safe([Other | _], Column, Distance)
    when Other =:= Column; Other =:= Column - Distance; Other =:= Column + Distance -> false;
is_safe([_ | Columns], Column, Distance) -> is_safe(Columns, Column, Distance + 1).

%% Radix sort

radixsort(N) ->
    Prepend = fun(Bit, Next) -> spawn(fun() -> stage(Next, 1 bsl Bit, N, []) end) end,
    First = lists:foldr(Prepend, self(), lists:seq(0, ?SORT_BITS - 1)),
    send_random(First, 1, N),
    weigh(1, N, 0).

send_random(_, _, 0) -> ok;
send_random(First, Seed, Left) ->
    Random = next(Seed),
    First ! {number, Random rem (1 bsl ?SORT_BITS)},
    send_random(First, Random, Left - 1).

weigh(Position, N, Sum) when Position > N -> Sum;
weigh(Position, N, Sum) -> receive {number, Value} -> weigh(Position + 1, N, Sum + Position * Value) end.

stage(Next, _, 0, Held) -> [Next ! {number, Value} || Value <- lists:reverse(Held)], ok;
stage(Next, Mask, Left, Held) ->
    receive
        {number, Value} = Number when Value band Mask =:= 0 -> Next ! Number, stage(Next, Mask, Left - 1, Held);
        {number, Value} -> stage(Next, Mask, Left - 1, [Value | Held])
    end.
