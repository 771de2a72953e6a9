# Prints the tables of compare-gluster. Reads the output of `trivet bench mount`, `site` or `apps` from the files SYSTEM-RUN.txt, for the
# space-separated names in system_list and the runs from 1 to run_count. Ratios compare the first system's median with each other one,
# and each further Trivet system with its baseline and the local disk.

# Keeps each cell's values in ascending order.
function add(table, row, row_unit, s, number,    i) {
  if (!((table, row) in unit)) { rows[table, ++row_count[table]] = row; unit[table, row] = row_unit }
  for (i = ++count[table, row, s]; i > 1 && value[table, row, s, i - 1] > number; i--) value[table, row, s, i] = value[table, row, s, i - 1]
  value[table, row, s, i] = number
}

function read_results(s, r,    file, row, name, i) {
  file = systems[s] "-" r ".txt"
  while ((getline <file) > 0) {
    if ($1 == "each:") {
      name = $0
      sub(/^ *each: +[^ ]+ /, "", name)
      sub(/ \(.*/, "", name)
      add("costs", row ", " name, "each", s, $2 + 0)
    }
    if (/^ / || $2 !~ /^[0-9]/) continue
    gsub(",", "")
    row = "`" $1 "`"
    add("rate", row, $3, s, $2 + 0)
    if ($7 == "CPU") add("cpu", row, ($3 == "MiB/s" ? "CPU ms/MiB" : "CPU ms"), s, $4 + 0)
    for (i = 4; i < NF; i++) if ($i ~ /^p(50|99)$/) add("latency", row ", " $i, "ms", s, $(i + 1) + 0)
    for (i = 5; i < NF; i++) if ($i ~ /^(wrong|failed)$/) add("problems", row ", " $i, $(i + 1), s, $(i - 1) + 0)
  }
  close(file)
}

function median(cell) {
  return (value[cell, int((count[cell] + 1) / 2)] + value[cell, int(count[cell] / 2) + 1]) / 2
}

function figure(cell, format,    text) {
  if (!count[cell]) return "-"
  if (format == "") format = median(cell) < 1 ? "%.2f" : median(cell) < 20 ? "%.1f" : "%.0f"
  text = sprintf(format, median(cell))
  if (count[cell] > 1) text = text sprintf(" (" format " to " format ")", value[cell, 1], value[cell, count[cell]])
  return count[cell] < run_count ? text ", " count[cell] " of " run_count " runs" : text
}

function ratio(first, other,    quotient) {
  if (!count[first] || median(other) <= 0) return "-"
  quotient = median(first) / median(other)
  return sprintf(quotient < 0.1 ? "%.3f" : "%.2f", quotient)
}

function add_ratio(first, other) {
  if (!(first in column) || !(other in column) || first == other || (first, other) in has_ratio) return
  has_ratio[first, other]
  numerator[++ratio_count] = column[first]
  denominator[ratio_count] = column[other]
}

# Without a format, smaller numbers get more decimals.
function print_table(table, format, ratios,    s, i, key) {
  if (!row_count[table]) return
  if (table_count++) print ""
  printf "| row | unit |"
  for (s = 1; s <= system_count; s++) printf " %s |", title[systems[s]]
  for (s = 1; s <= ratios; s++) printf " %s / %s |", title[systems[numerator[s]]], title[systems[denominator[s]]]
  printf "\n|---|---|"
  for (s = 1; s <= system_count + ratios; s++) printf "---|"
  print ""
  for (i = 1; i <= row_count[table]; i++) {
    key = table SUBSEP rows[table, i]
    printf "| %s | %s |", rows[table, i], unit[key]
    for (s = 1; s <= system_count; s++) printf " %s |", figure(key SUBSEP s, format)
    for (s = 1; s <= ratios; s++) printf " %s |", ratio(key SUBSEP numerator[s], key SUBSEP denominator[s])
    print ""
  }
}

BEGIN {
  title["trivet"] = "Trivet"; title["delegated"] = "Trivet, delegated"; title["exclusive"] = "Trivet, exclusive"
  title["baseline"] = "baseline"; title["baseline-delegated"] = "baseline, delegated"; title["baseline-exclusive"] = "baseline, exclusive"
  title["local"] = "local disk"; title["gluster"] = "GlusterFS"; title["moosefs"] = "MooseFS"; title["ceph"] = "CephFS"
  system_count = split(system_list, systems)
  for (s = 1; s <= system_count; s++) column[systems[s]] = s
  for (s = 2; s <= system_count; s++) add_ratio(systems[1], systems[s])
  for (s = 2; s <= system_count; s++) {
    if (systems[s] !~ /^(trivet|delegated|exclusive)$/) continue
    add_ratio(systems[s], systems[s] == "trivet" ? "baseline" : "baseline-" systems[s])
    add_ratio(systems[s], "local")
  }
  for (s = 1; s <= system_count; s++) for (r = 1; r <= run_count; r++) read_results(s, r)
  print_table("rate", "", ratio_count)
  print_table("cpu", "%.2f", ratio_count)
  print_table("latency", "%.1f", ratio_count)
  print_table("problems", "%.0f", 0)
  print_table("costs", "", 0)
}
