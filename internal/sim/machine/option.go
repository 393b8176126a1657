package machine

import (
	"math"
	"net/netip"
	"slices"
)

// option is an index in optionRules. Only the options that have an effect have a name.
type option int

const (
	reuseAddress option = iota
	reusePort
	mayBroadcast
	onlyIPv6
	closeResets // SO_LINGER with 0 seconds
	multicastHops
	multicastLoop
	keepAlive
	keepIdle     // seconds
	keepInterval // seconds
	keepCount
	userTimeout // milliseconds
)

// The levels of options, as on Linux.
const levelIP, levelSocket, levelTCP, levelIPv6 = 0, 1, 6, 41

// optionRule describes an option with the numbers of Linux. If most is 0, it is on or off.
type optionRule struct{ level, name, initial, least, most int32 }

const (
	bufferSize                = 212992
	sendBuffer, receiveBuffer = 7, 8 // SO_SNDBUF, SO_RCVBUF
)

// optionRules has all options that programs can set. Libraries rely on an option if setting it
// succeeds. So an option whose effect a program could see is listed only if it is implemented.
var optionRules = [...]optionRule{
	reuseAddress:  {level: levelSocket, name: 2},
	reusePort:     {level: levelSocket, name: 15},
	mayBroadcast:  {level: levelSocket, name: 6},
	onlyIPv6:      {level: levelIPv6, name: 26},
	closeResets:   {level: levelSocket, name: 13},
	multicastHops: {levelIP, 33, 1, 0, 255},
	multicastLoop: {level: levelIP, name: 34, initial: 1},
	keepAlive:     {level: levelSocket, name: 9},
	keepIdle:      {levelTCP, 4, 7200, 1, math.MaxInt16},
	keepInterval:  {levelTCP, 5, 75, 1, math.MaxInt16},
	keepCount:     {levelTCP, 6, 9, 1, math.MaxInt8},
	userTimeout:   {levelTCP, 18, 0, 0, math.MaxInt32},

	// These only tune a real network, and have no effect here.
	{levelSocket, sendBuffer, bufferSize, 0, math.MaxInt32},
	{levelSocket, receiveBuffer, bufferSize, 0, math.MaxInt32},
	{level: levelTCP, name: 1},              // TCP_NODELAY
	{level: levelTCP, name: 12, initial: 1}, // TCP_QUICKACK
	{levelIP, 1, 0, 0, 255},                 // IP_TOS
	{levelIP, 2, 64, 1, 255},                // IP_TTL
	{levelIPv6, 16, 64, -1, 255},            // IPV6_UNICAST_HOPS
	{levelIPv6, 67, 0, -1, 255},             // IPV6_TCLASS
}

type options [len(optionRules)]int32

func initialOptions() (o options) {
	for i, r := range optionRules {
		o[i] = r.initial
	}
	return o
}

func (s *socket) has(o option) bool { return s.options[o] != 0 }

// findOption returns the index of an option, or -1 if the socket has no such option.
func (s *socket) findOption(level, name int32) int {
	if level == levelTCP && s.protocol != tcp {
		return -1
	}
	return slices.IndexFunc(optionRules[:], func(r optionRule) bool { return r.level == level && r.name == name })
}

// setOption is setsockopt.
func (s *socket) setOption(arg []uint64) uint64 {
	level, name, value := int32(arg[1]), int32(arg[2]), int32(arg[3])
	i := s.findOption(level, name)
	if i < 0 {
		return eNOPROTOOPT
	}
	switch r := optionRules[i]; {
	case r.most == 0:
		value = int32(min(uint32(value), 1))
	case value < r.least || value > r.most:
		return eINVAL
	case r.initial == bufferSize:
		value = 2 * min(value, math.MaxInt32/2) // as Linux reports it
	}
	s.options[i] = value
	s.watch()
	return 0
}

// getOption is getsockopt.
func (s *socket) getOption(arg []uint64) uint64 {
	const soType, soError = 3, 4
	const sockStream, sockDgram = 1, 2
	level, name, out := int32(arg[1]), int32(arg[2]), arg[3]
	switch i := s.findOption(level, name); {
	case i >= 0:
		return s.process.put32(out, int(s.options[i]))
	case level == levelSocket && name == soError:
		return s.process.put32(out, int(s.takeError()))
	case level == levelSocket && name == soType && s.protocol == udp:
		return s.process.put32(out, sockDgram)
	case level == levelSocket && name == soType:
		return s.process.put32(out, sockStream)
	}
	return eNOPROTOOPT
}

// join joins or leaves a multicast group.
func (s *socket) join(arg []uint64) uint64 {
	address, joins := arg[1], arg[2] != 0
	group := netip.AddrFrom4([4]byte(s.process.bytes(address, 4)))
	switch i := slices.Index(s.groups, group); {
	case !group.IsMulticast():
		return eINVAL
	case joins && i >= 0:
		return eADDRINUSE
	case joins:
		s.groups = append(s.groups, group)
	case i < 0:
		return eADDRNOTAVAIL
	default:
		s.groups = slices.Delete(s.groups, i, i+1)
	}
	return 0
}
