# Draws the plot of docs/benchmarks.md from bin/bench.txt.
# Run it in the repository's root after `make bench`: gnuplot scripts/plots.gp

set terminal pngcairo size 1280,640 font "sans,18" background "white" linewidth 2
set border 3
set tics nomirror
set grid ytics linecolor "#cccccc"
set key top left Left reverse
set style data linespoints
set linetype 1 linecolor "#0072b2" linewidth 2 pointtype 7 pointsize 2
set linetype 2 linecolor "#d55e00" linewidth 2 pointtype 5 pointsize 2
set yrange [0:*]

latency(unit) = "< sed -nE 's|^BenchmarkLatency/rate=([0-9]+).*[[:space:]]([0-9.]+) " . unit . ".*|\\1 \\2|p' bin/bench.txt"
set output "docs/images/latency.png"
set xlabel "Fixes per second"
set ylabel "Fix to push, ms"
set xrange [0:21000]
set logscale y
set yrange [0.3:2000]
plot latency("p99-ms") linetype 1 title "Kith, p99", \
     latency("relay-p99-ms") linetype 2 title "Relay, p99", \
     latency("p50-ms") linetype 1 dashtype 2 title "Kith, p50", \
     latency("relay-p50-ms") linetype 2 dashtype 2 title "Relay, p50"
