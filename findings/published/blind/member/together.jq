# Each peer lists exactly the running peers, as they list themselves. Its events say the same.
with_entries(.value = .value.listed[.key]) as $running
| to_entries[] as {key: $peer, value: {$listed, $told}}
| ($running + $listed + $told | keys[]) as $other
| ($listed[$other] // "absent") as $state
| ($running[$other] // "absent") as $truth
| ($told[$other] // "absent") as $event
| if $peer == $other and $state == "absent" then "\($peer) does not list itself"
  elif $state != $truth then "\($peer) lists \($other) as \($state), but it is \($truth)"
  elif $state != $event then "\($peer) lists \($other) as \($state), but its events say \($event)"
  else true end
