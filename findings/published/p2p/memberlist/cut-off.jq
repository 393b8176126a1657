# A peer that all others have given up has given them up, too.
. as $all
| keys[] as $peer
| ($all[$peer].alive - [$peer]) as $listed
| $listed == [] or any($all | del(.[$peer])[].alive[]; . == $peer)
  // "\($peer) is cut off, but still lists \($listed | join(" "))"
