package machine

import (
	"math"
	"slices"
)

// option is an index in optionRules. Only the options that have an effect have a constant below.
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
	cork
	typeOfService
	timeToLive
	trafficClass
	hopLimit
)

// The levels of options, as on Linux.
const levelIP, levelSocket, levelTCP, levelIPv6 = 0, 1, 6, 41

// optionRule describes a socket option: its level and name, with the numbers of Linux, its initial
// value, and its least and greatest values. If most is 0, the option is a boolean.
type optionRule struct{ level, name, initial, least, most int32 }

const (
	defaultHops               = 64
	bufferSize                = 212992
	sendBuffer, receiveBuffer = 7, 8 // SO_SNDBUF, SO_RCVBUF
)

// optionRules has all options that programs can set. Libraries rely on an option if setting it
// succeeds. So an option whose effect a program could see is listed only if it is implemented.
var optionRules = [...]optionRule{
	reuseAddress:  {level: levelSocket, name: 2},          // SO_REUSEADDR
	reusePort:     {level: levelSocket, name: 15},         // SO_REUSEPORT
	mayBroadcast:  {level: levelSocket, name: 6},          // SO_BROADCAST
	onlyIPv6:      {level: levelIPv6, name: 26},           // IPV6_V6ONLY
	closeResets:   {level: levelSocket, name: 13},         // SO_LINGER
	multicastHops: {levelIP, 33, 1, 0, 255},               // IP_MULTICAST_TTL
	multicastLoop: {level: levelIP, name: 34, initial: 1}, // IP_MULTICAST_LOOP
	keepAlive:     {level: levelSocket, name: 9},          // SO_KEEPALIVE
	keepIdle:      {levelTCP, 4, 7200, 1, math.MaxInt16},  // TCP_KEEPIDLE
	keepInterval:  {levelTCP, 5, 75, 1, math.MaxInt16},    // TCP_KEEPINTVL
	keepCount:     {levelTCP, 6, 9, 1, math.MaxInt8},      // TCP_KEEPCNT
	userTimeout:   {levelTCP, 18, 0, 0, math.MaxInt32},    // TCP_USER_TIMEOUT
	cork:          {level: levelTCP, name: 3},             // TCP_CORK
	typeOfService: {levelIP, 1, 0, 0, 255},                // IP_TOS
	timeToLive:    {levelIP, 2, defaultHops, 1, 255},      // IP_TTL
	trafficClass:  {levelIPv6, 67, 0, -1, 255},            // IPV6_TCLASS
	hopLimit:      {levelIPv6, 16, defaultHops, -1, 255},  // IPV6_UNICAST_HOPS

	// These only tune a real network, and have no effect here.
	{levelSocket, sendBuffer, bufferSize, 0, math.MaxInt32},
	{levelSocket, receiveBuffer, bufferSize, 0, math.MaxInt32},
	{level: levelTCP, name: 1},              // TCP_NODELAY
	{level: levelTCP, name: 12, initial: 1}, // TCP_QUICKACK
}

type options [len(optionRules)]int32

func initialOptions() (o options) {
	for i, r := range optionRules {
		o[i] = r.initial
	}
	return o
}

func (s *Socket) has(o option) bool { return s.options[o] != 0 }

// findOption returns the index of an option, or -1 if the socket has no such option.
func (s *Socket) findOption(level, name int32) int {
	if level == levelTCP && s.protocol != TCP {
		return -1
	}
	return slices.IndexFunc(optionRules[:], func(r optionRule) bool { return r.level == level && r.name == name })
}

// SetOption is setsockopt.
func (s *Socket) SetOption(level, name, value int32) Errno {
	i := s.findOption(level, name)
	if i < 0 {
		return ENOPROTOOPT
	}
	switch r := optionRules[i]; {
	case r.most == 0:
		value = int32(min(uint32(value), 1))
	case value < r.least || value > r.most:
		return EINVAL
	case level == levelSocket && (name == sendBuffer || name == receiveBuffer):
		value = 2 * min(value, math.MaxInt32/2) // as Linux reports it
	}
	s.options[i] = value
	if option(i) == cork && value == 0 {
		s.push()
	}
	s.updateAlarm() // the option may change when the connection times out
	return 0
}

// Option is getsockopt. For SO_ERROR, see TakeError.
func (s *Socket) Option(level, name int32) (int32, Errno) {
	const soType, sockStream, sockDgram = 3, 1, 2
	switch i := s.findOption(level, name); {
	case i >= 0:
		return s.options[i], 0
	case level == levelSocket && name == soType && s.protocol == Unix:
		return int32(s.localType), 0
	case level == levelSocket && name == soType && s.protocol == UDP:
		return sockDgram, 0
	case level == levelSocket && name == soType:
		return sockStream, 0
	}
	return 0, ENOPROTOOPT
}
