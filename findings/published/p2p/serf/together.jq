# Each peer lists exactly the running peers.
. as $all
| keys as $running
| $running[] as $peer
| true,
  (($all[$peer].alive - $running)[] | "\($peer) still lists \(.)"),
  (
    ($running - $all[$peer].alive)[] as $other
    | if ($other | IN($all[$peer].dropped[])) and ($peer | IN($all[$other].dropped[]))
      then "\($peer) and \($other) have dropped each other from their snapshots"
      else "\($peer) lacks \($other)" end
  )
