# Prints the tables of compare-gluster. Reads the output of `trivet bench mount --pids` from the files SYSTEM-RUN.txt, for the
# space-separated names in system_list and run_list. Ratios compare the first system with each other one.

function read_results(s, r,    file) {
  file = systems[s] "-" runs[r] ".txt"
  while ((getline <file) > 0) {
    if ($2 !~ /^[0-9]/) continue
    if (!($1 in unit)) { rows[++row_count] = $1; unit[$1] = $3 }
    gsub(",", "", $2)
    value["rate", $1, s, r] = $2 + 0
    value["cpu", $1, s, r] = $4 + 0
  }
}

function figure(kind, row, s, r) {
  return (kind, row, s, r) in value ? sprintf(kind == "rate" ? "%.0f" : "%.2f", value[kind, row, s, r]) : "-"
}

function ratio(kind, row, s, r) {
  if (!((kind, row, 1, r) in value && (kind, row, s, r) in value && value[kind, row, s, r] > 0)) return "-"
  return sprintf("%.2f", value[kind, row, 1, r] / value[kind, row, s, r])
}

function print_cell(kind, row, s, is_ratio,    r) {
  for (r = 1; r <= run_count; r++) {
    printf " %s %s", (is_ratio ? ratio(kind, row, s, r) : figure(kind, row, s, r)), (r < run_count ? "/" : "|")
  }
}

function print_table(kind,    s, i, row) {
  printf "| row | unit |"
  for (s = 1; s <= system_count; s++) printf " %s%s |", title[systems[s]], (run_count > 1 ? ", " runs[1] " / " runs[2] : "")
  for (s = 2; s <= system_count; s++) printf " ratio to %s |", title[systems[s]]
  printf "\n|---|"
  for (s = 1; s <= system_count; s++) printf "---|---|"
  print ""
  for (i = 1; i <= row_count; i++) {
    row = rows[i]
    printf "| `%s` | %s |", row, (kind == "rate" ? unit[row] : unit[row] == "MiB/s" ? "CPU ms/MiB" : "CPU ms")
    for (s = 1; s <= system_count; s++) print_cell(kind, row, s, 0)
    for (s = 2; s <= system_count; s++) print_cell(kind, row, s, 1)
    print ""
  }
}

BEGIN {
  title["trivet"] = "Trivet"; title["baseline"] = "baseline"; title["gluster"] = "GlusterFS"
  system_count = split(system_list, systems)
  run_count = split(run_list, runs)
  for (s = 1; s <= system_count; s++) for (r = 1; r <= run_count; r++) read_results(s, r)
  print_table("rate")
  print ""
  print_table("cpu")
}
