%% Nearby friends with a process per user. The logic is that of handler.go.
%%
%% For speed, users are plain receive loops instead of gen_servers, friends' updates are in
%% the process dictionary, and the JSON of a fix is one binary that all receivers share.
-module(rival).
-export([main/1]).

-define(RADIUS, 8047).
-define(EXIT_RADIUS, (?RADIUS * 1.05)).
-define(EARTH_RADIUS, 6371008.8).
-define(UNITS, 1.0e7).
-define(RADIANS, (math:pi() / 180 / ?UNITS)).
-define(BOX_SIDE, ceil(?EXIT_RADIUS / 111000 * ?UNITS)).

%% box_width is 0 before the first fix. frames is none unless the user is sampled.
-record(user, {friends, lat = 0, lng = 0, box_width = 0, shown = #{}, version = 0, frames}).
-record(update, {user, lat, lng, json}).

main(Arguments) ->
    [Users, Sampled] = [list_to_integer(A) || A <- Arguments],
    persistent_term:put(handled, counters:new(1, [write_concurrency])),
    %% All of a user's state is replaced every round, so an old generation only holds garbage.
    erlang:system_flag(fullsweep_after, 0),
    Pids = [start(User < Sampled) || User <- lists:seq(0, Users - 1)],
    persistent_term:put(pids, list_to_tuple(Pids)),
    process_flag(priority, high),
    serve(open_port({fd, 0, 1}, [binary, eof, {packet, 4}])).

start(true) -> spawn(fun() -> loop(#user{frames = []}) end);
start(false) -> spawn(fun() -> loop(#user{frames = none}) end).

pid(User) -> element(User + 1, persistent_term:get(pids)).

%% Commands: F sets a user's friends, X delivers fixes, H asks for the number of handled
%% messages, and V for the frames of a sampled user.
serve(Port) ->
    receive
        {Port, {data, <<$F, User:32, Friends/binary>>}} ->
            pid(User) ! {friends, [pid(F) || <<F:32>> <= Friends]};
        {Port, {data, <<$X, Fixes/binary>>}} ->
            [pid(User) ! {fix, User, Lat, Lng, TS, Speed, Heading}
             || <<User:32, Lat:32/signed, Lng:32/signed, TS:64, Speed:32/float, Heading:32/float>> <= Fixes];
        {Port, {data, <<$H>>}} ->
            port_command(Port, integer_to_binary(counters:get(persistent_term:get(handled), 1)));
        {Port, {data, <<$V, User:32>>}} ->
            pid(User) ! {frames, Port};
        {Port, eof} ->
            halt()
    end,
    serve(Port).

loop(S) ->
    receive
        #update{user = Friend} = U ->
            put(Friend, U),
            case relevant(U, S) of
                true -> handled(push([U], S));
                false -> handled(S)
            end;
        {fix, User, Lat, Lng, TS, Speed, Heading} ->
            Own = #update{user = User, lat = Lat, lng = Lng, json = json(User, Lat, Lng, TS, Speed, Heading)},
            _ = [Friend ! Own || Friend <- S#user.friends],
            Moved = S#user{lat = Lat, lng = Lng, box_width = ceil(?BOX_SIDE / math:cos(Lat * ?RADIANS))},
            handled(push([U || {_, U} <- get(), relevant(U, Moved)], Moved));
        {friends, Pids} ->
            loop(S#user{friends = Pids});
        {frames, Port} ->
            port_command(Port, lists:reverse(S#user.frames)),
            loop(S)
    end.

handled(S) ->
    counters:add(persistent_term:get(handled), 1, 1),
    loop(S).

relevant(#update{user = Friend, lat = Lat, lng = Lng}, S) ->
    abs(Lat - S#user.lat) < ?BOX_SIDE andalso abs(Lng - S#user.lng) < S#user.box_width
        orelse is_map_key(Friend, S#user.shown).

push(Updates, S) -> push(Updates, [], [], S#user.shown, S).

push([#update{user = Friend, lat = Lat, lng = Lng, json = JSON} | Rest], Near, Gone, Shown, S) ->
    case measure(S#user.lat * ?RADIANS, Lat * ?RADIANS, (Lng - S#user.lng) * ?RADIANS) of
        {D, Bearing} when D =< ?RADIUS; D =< ?EXIT_RADIUS, is_map_key(Friend, Shown) ->
            Entry = [JSON, <<",\"distance_m\":">>, decimal(D, 1), <<",\"bearing_deg\":">>, decimal(Bearing, 1), $}],
            push(Rest, [Entry | Near], Gone, Shown#{Friend => true}, S);
        _ when is_map_key(Friend, Shown) ->
            Entry = [name(Friend), <<",\"reason\":\"away\"}">>],
            push(Rest, Near, [Entry | Gone], maps:remove(Friend, Shown), S);
        _ ->
            push(Rest, Near, Gone, Shown, S)
    end;
push([], [], [], _, S) ->
    S;
push([], Near, Gone, Shown, #user{version = V, frames = Frames} = S) ->
    Frame = [<<"{\"type\":\"friends\",\"v\":">>, integer_to_binary(V + 1), <<",\"full\":false,\"near\":[">>,
             lists:join($,, Near), <<"],\"gone\":[">>, lists:join($,, Gone), <<"]}">>],
    %% A socket takes an iolist, so only the length is needed for the WebSocket header.
    true = iolist_size(Frame) > 0,
    S#user{shown = Shown, version = V + 1, frames = keep(Frame, Frames)}.

keep(_, none) -> none;
keep(Frame, Frames) -> [iolist_to_binary(Frame) | Frames].

%% Distance in metres and bearing in degrees, from two latitudes and a longitude difference.
measure(A, B, DLng) when is_float(A), is_float(B), is_float(DLng) ->
    {X, Y, CosA, CosB} = {math:sin((B - A) / 2), math:sin(DLng / 2), math:cos(A), math:cos(B)},
    Back = math:atan2(-math:sin(DLng) * CosB, math:sin(A) * CosB * math:cos(DLng) - CosA * math:sin(B)),
    {2 * ?EARTH_RADIUS * math:asin(math:sqrt(X * X + CosA * CosB * Y * Y)), 180 + Back * 180 / math:pi()}.

json(User, Lat, Lng, TS, Speed, Heading) ->
    iolist_to_binary(
      [name(User), <<",\"lat\":">>, decimal(Lat / ?UNITS, 7), <<",\"lng\":">>, decimal(Lng / ?UNITS, 7),
       <<",\"ts\":">>, integer_to_binary(TS), <<",\"acc\":8,\"speed\":">>, decimal(Speed, 2),
       <<",\"heading\":">>, decimal(Heading, 1), <<",\"battery\":0.8,\"state\":\"live\",\"precision\":\"exact\"">>]).

name(User) -> [<<"{\"user\":\"u">>, integer_to_binary(100000000 + User), $"].

decimal(X, Decimals) -> float_to_binary(X, [{decimals, Decimals}, compact]).
