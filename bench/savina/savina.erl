%% Erlang's side of a trial.Process, and what the workloads share. Each is described in the Go
%% file of its name. Actors are plain receive loops, with default settings.
-module(savina).
-export([main/1, collect/1, report/1, next/1]).

main([Name, N]) ->
    Groups = [micro, concurrency, parallelism],
    %% Loading a module is not part of a workload.
    ok = code:ensure_modules_loaded([lists, maps, math, queue | Groups]),
    Workload = list_to_atom(Name),
    [Group] = [G || G <- Groups, erlang:function_exported(G, Workload, 1)],
    io:format("ready~n"),
    eof =:= io:get_line("") andalso halt(),
    io:format("~b~n", [Group:Workload(list_to_integer(N))]),
    io:get_line(""),
    halt().

%% Sums that many subtotals.
collect(Count) -> collect(Count, 0).

collect(0, Sum) -> Sum;
collect(Left, Sum) -> receive {subtotal, Value} -> collect(Left - 1, Sum + Value) end.

%% Asks each process for its subtotal, and sums them.
report(Pids) ->
    [Pid ! {report, self()} || Pid <- Pids],
    collect(length(Pids)).

%% The generator of arithmetic.go.
next(Seed) -> Seed * 48271 rem 2147483647.
