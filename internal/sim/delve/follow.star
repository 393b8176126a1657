# Delve runs this script after it has started the host of native machines. SOURCES is defined above it.

def real_path(file):
    rule = [r for r in SOURCES if r["to"] == "" or file.startswith(r["to"] + "/")][0]
    return rule["from"] + "/" + file.removeprefix(rule["to"] + "/")

# resolve returns a location that needs neither the current frame nor SOURCES.
def resolve(place):
    if place == "" or place[0] in "+-" or place.isdigit():
        here = stacktrace(cur_scope().GoroutineID, cur_scope().Frame).Locations[-1]
        return "%s:%d" % (here.File, int(place) if place.isdigit() else here.Line + int(place or "0"))
    file, _, line = place.rpartition(":")
    found = [f for f in sources("").Sources if real_path(f).endswith("/" + file.lstrip("./"))]
    return found[0] + ":" + line if len(found) == 1 else place

# Delve's own command binds a breakpoint to the running processes, so it would miss a restarted peer.
def command_break(args):
    """Sets a breakpoint in all peers, also in those that start later.

	break [name] [locspec] [if <condition>]"""
    place, _, condition = (" " + args).partition(" if ")
    name, _, place = place.strip().rpartition(" ")
    made = create_breakpoint({"Name": name, "Cond": condition}, resolve(place)).Breakpoint
    if len(made.Addrs) > 0:
        print("Breakpoint %d set at %s:%d" % (made.ID, made.File, made.Line))
    else:
        print("Breakpoint %d is pending: so far, no peer has exactly one statement at %s" % (made.ID, place))

# main runs until the first peer starts, so that Delve knows its program.
def main():
    for rule in SOURCES:
        dlv_command('config substitute-path "%s" "%s"' % (rule["to"], rule["from"]))
    follow_exec(True)
    first = create_breakpoint({}, "runtime.nativeStart").Breakpoint
    raw_command("continue")
    clear_breakpoint(first.ID)
