# Prints the tables of compare-gluster. Reads the output of `trivet bench mount` or `site` with --pids from the files SYSTEM-RUN.txt, for the
# space-separated names in system_list and the runs from 1 to run_count. Ratios compare the first system's median with each other one.

# Keeps each cell's values in ascending order.
function add(table, row, row_unit, s, number,    i) {
  if (!((table, row) in unit)) { rows[table, ++row_count[table]] = row; unit[table, row] = row_unit }
  for (i = ++count[table, row, s]; i > 1 && value[table, row, s, i - 1] > number; i--) value[table, row, s, i] = value[table, row, s, i - 1]
  value[table, row, s, i] = number
}

function read_results(s, r,    file, row, i) {
  file = systems[s] "-" r ".txt"
  while ((getline <file) > 0) {
    if ($2 !~ /^[0-9]/) continue
    gsub(",", "", $2)
    row = "`" $1 "`"
    add("rate", row, $3, s, $2 + 0)
    add("cpu", row, ($3 == "MiB/s" ? "CPU ms/MiB" : "CPU ms"), s, $4 + 0)
    for (i = 4; i < NF; i++) if ($i ~ /^p(50|99)$/) add("latency", row ", " $i, "ms", s, $(i + 1) + 0)
    for (i = 5; i < NF; i++) if ($i ~ /^(wrong|failed)$/) add("problems", row ", " $i, ($i == "wrong" ? "reads" : "requests"), s, $(i - 1) + 0)
  }
  close(file)
}

function median(cell) {
  return (value[cell, int((count[cell] + 1) / 2)] + value[cell, int(count[cell] / 2) + 1]) / 2
}

function figure(cell, format,    text) {
  if (!count[cell]) return "-"
  text = sprintf(format, median(cell))
  if (count[cell] > 1) text = text sprintf(" (" format " to " format ")", value[cell, 1], value[cell, count[cell]])
  return count[cell] < run_count ? text ", " count[cell] " of " run_count " runs" : text
}

function ratio(first, other) {
  return count[first] && median(other) > 0 ? sprintf("%.2f", median(first) / median(other)) : "-"
}

function print_table(table, format,    s, i, key) {
  printf "| row | unit |"
  for (s = 1; s <= system_count; s++) printf " %s |", title[systems[s]]
  for (s = 2; s <= system_count; s++) printf " ratio to %s |", title[systems[s]]
  printf "\n|---|"
  for (s = 1; s <= system_count; s++) printf "---|---|"
  print ""
  for (i = 1; i <= row_count[table]; i++) {
    key = table SUBSEP rows[table, i]
    printf "| %s | %s |", rows[table, i], unit[key]
    for (s = 1; s <= system_count; s++) printf " %s |", figure(key SUBSEP s, format)
    for (s = 2; s <= system_count; s++) printf " %s |", ratio(key SUBSEP 1, key SUBSEP s)
    print ""
  }
}

BEGIN {
  title["trivet"] = "Trivet"; title["delegated"] = "Trivet, delegated"; title["baseline"] = "baseline"; title["gluster"] = "GlusterFS"
  system_count = split(system_list, systems)
  for (s = 1; s <= system_count; s++) for (r = 1; r <= run_count; r++) read_results(s, r)
  print_table("rate", "%.0f")
  print ""
  print_table("cpu", "%.2f")
  if (row_count["latency"]) {
    print ""
    print_table("latency", "%.1f")
  }
  if (row_count["problems"]) {
    print ""
    print_table("problems", "%.0f")
  }
}
