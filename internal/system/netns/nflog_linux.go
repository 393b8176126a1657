package netns

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mdlayher/netlink"
	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

// These numbers are from linux/netfilter/nfnetlink_log.h.
const (
	logConfig = unix.NFNL_SUBSYS_ULOG<<8 | 1 // the type of a message

	configCommand   = 1 // its attributes
	configMode      = 2
	configThreshold = 5
	commandBind     = 1
	modeCopyPacket  = 2

	packetPayload = 9 // the attributes of a logged packet
	packetPrefix  = 10
)

// logHeader begins each message: any family, version 0, and the log group 0, which ruleset.nft uses.
const logHeader = "\x00\x00\x00\x00"

// packetLog reads the packets that rules of nftables log.
type packetLog struct {
	conn    *netlink.Conn
	closed  atomic.Bool
	reading sync.WaitGroup
	asking  sync.Mutex    // held by catchUp
	acks    chan struct{} // the answers to catchUp
}

// readLog calls handle with the prefix and the headers of each packet that a namespace logs, until
// Close returns. If handle is too slow, the kernel leaves packets out of the log.
func readLog(ns string, log zerolog.Logger, handle func(prefix string, packet []byte)) (*packetLog, error) {
	p := &packetLog{acks: make(chan struct{}, 1)}
	err := inside(ns, func() (err error) {
		p.conn, err = netlink.Dial(unix.NETLINK_NETFILTER, nil)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open the packet log: %w", err)
	}
	if err := p.subscribe(); err != nil {
		return nil, errors.Join(fmt.Errorf("subscribe to the packet log: %w", err), p.Close())
	}
	p.reading.Go(func() {
		if err := p.read(handle); !p.closed.Load() {
			log.Warn().Err(err).Str("namespace", ns).Msg("a router's packet log has stopped")
		}
	})
	return p, nil
}

func (p *packetLog) subscribe() error {
	const headers, buffer = 64, 4 << 20 // bytes; the longest IP header, and two ports
	config, err := netlink.MarshalAttributes([]netlink.Attribute{
		{Type: configCommand, Data: []byte{commandBind}},
		{Type: configMode, Data: []byte{0, 0, 0, headers, modeCopyPacket, 0}},
		{Type: configThreshold, Data: []byte{0, 0, 0, 1}}, // send each packet at once
	})
	if err != nil {
		return err
	}
	if err := errors.Join(p.conn.SetReadBuffer(buffer), p.conn.SetOption(netlink.NoENOBUFS, true)); err != nil {
		return err
	}
	_, err = p.conn.Execute(configRequest(config))
	return err
}

func configRequest(attributes []byte) netlink.Message {
	return netlink.Message{
		Header: netlink.Header{Type: logConfig, Flags: netlink.Request | netlink.Acknowledge},
		Data:   append([]byte(logHeader), attributes...),
	}
}

// catchUp waits until all packets so far are handled. It sends an empty request, whose answer queues
// behind them. A flood can lose the answer.
func (p *packetLog) catchUp() {
	p.asking.Lock()
	defer p.asking.Unlock()
	if _, err := p.conn.Send(configRequest(nil)); err != nil {
		return // the log is closed
	}
	select {
	case <-p.acks:
	case <-time.After(time.Second):
	}
}

// read returns only after an error.
func (p *packetLog) read(handle func(prefix string, packet []byte)) error {
	for {
		messages, err := p.conn.Receive()
		if err != nil {
			return err
		}
		for _, m := range messages {
			if m.Header.Type == netlink.Error { // an acknowledgement; Receive fails for real errors
				select {
				case p.acks <- struct{}{}:
				default:
				}
				continue
			}
			attributes, err := netlink.NewAttributeDecoder(m.Data[min(len(logHeader), len(m.Data)):])
			if err != nil {
				return err
			}
			var prefix string
			var packet []byte
			for attributes.Next() {
				switch attributes.Type() {
				case packetPrefix:
					prefix = attributes.String()
				case packetPayload:
					packet = attributes.Bytes()
				}
			}
			handle(prefix, packet)
		}
	}
}

func (p *packetLog) Close() error {
	p.closed.Store(true)
	defer p.reading.Wait()
	return p.conn.Close()
}
