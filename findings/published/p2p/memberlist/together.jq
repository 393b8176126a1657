# Each peer lists exactly the running peers of its cluster, which is the first letter of its name.
keys as $running
| to_entries[] as {key: $peer, value: $view}
| [$running[] | select(.[:1] == $peer[:1])] as $cluster
| true,
  (($view.alive - $cluster)[] | "\($peer) lists \(if .[:1] == $peer[:1] then "the dead" else "the stranger" end) \(.)"),
  (($cluster - $view.alive)[] | "\($peer) \(if IN($view.refused[]) then "refuses the address of" else "lacks" end) \(.)")
