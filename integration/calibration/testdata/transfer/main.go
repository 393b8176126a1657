// Command transfer measures how long data takes on new TCP connections.
//
//	GET :8080/send?to=bob&size=100000&count=8&rounds=5&limit=1m
//
// In each round, it opens count connections at once, and sends size bytes on each. A round lasts from
// the first dial until the receiver has the last byte, so both peers need the same clock.
// Rounds repeat only while they fit into the limit. A round that reaches the limit is cut short.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"
)

const port = ":9000"

// round is the result of a round, or of one of its connections.
type round struct {
	Took  time.Duration
	Bytes int64 // that have arrived
}

type result struct {
	Trip   time.Duration // the round trip of a datagram
	Rounds []round
}

func main() {
	go echo(must(net.ListenPacket("udp", port)))
	go accept(must(net.Listen("tcp", port)))
	http.HandleFunc("GET /ready", func(http.ResponseWriter, *http.Request) {})
	http.HandleFunc("GET /send", measure)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func measure(w http.ResponseWriter, r *http.Request) {
	number := func(name string) int { return must(strconv.Atoi(r.FormValue(name))) }
	addr := must(net.ResolveTCPAddr("tcp4", r.FormValue("to")+port)).String()
	limit := must(time.ParseDuration(r.FormValue("limit")))
	res := result{Trip: roundTrip(addr)}
	end := time.Now().Add(limit)
	for range number("rounds") {
		last := sendAll(addr, number("size"), number("count"), limit)
		res.Rounds = append(res.Rounds, last)
		if last.Took > time.Until(end) {
			break
		}
		time.Sleep(res.Trip + 50*time.Millisecond) // the connections close, and the link becomes idle
	}
	fmt.Fprintf(w, "%s\n", must(json.Marshal(res)))
}

func sendAll(addr string, size, count int, limit time.Duration) (all round) {
	start := time.Now()
	each := make([]round, count)
	var senders sync.WaitGroup
	for i := range each {
		senders.Go(func() { each[i] = send(addr, size, start, limit) })
	}
	senders.Wait()
	for _, one := range each {
		all = round{max(all.Took, one.Took), all.Bytes + one.Bytes}
	}
	return all
}

// A transfer begins with a header, which has its size and its deadline.
const header, headerSize = "%19d %19d\n", 40

// zeros is what all connections send.
var zeros = make([]byte, 256<<10)

func send(addr string, size int, start time.Time, limit time.Duration) round {
	conn := must(net.Dial("tcp", addr))
	defer conn.Close()
	go func() {
		first := fmt.Appendf(nil, header, size, start.Add(limit).UnixNano())
		data := append(first, zeros[:min(size-headerSize, len(zeros))]...)
		for left := size; left > 0; data = zeros[:min(left, len(zeros))] {
			n, err := conn.Write(data)
			if err != nil {
				return // the round was cut short
			}
			left -= n
		}
	}()
	var bytes, end int64
	must(fmt.Fscanln(conn, &bytes, &end))
	return round{time.Unix(0, end).Sub(start), bytes}
}

func accept(l net.Listener) {
	for {
		go receive(must(l.Accept()))
	}
}

// receive answers with the number of bytes that have arrived, and with the time.
func receive(conn net.Conn) {
	defer conn.Close()
	var size, deadline int64
	first := make([]byte, headerSize)
	must(io.ReadFull(conn, first))
	must(fmt.Sscan(string(first), &size, &deadline))
	_ = conn.SetReadDeadline(time.Unix(0, deadline))
	n, _ := io.CopyN(io.Discard, conn, size-headerSize)
	fmt.Fprintln(conn, headerSize+n, time.Now().UnixNano())

	_ = conn.SetReadDeadline(time.Time{})
	_, _ = io.Copy(io.Discard, conn) // closing now could discard the answer
}

func echo(conn net.PacketConn) {
	b := make([]byte, 1)
	for {
		if _, from, err := conn.ReadFrom(b); err == nil {
			_, _ = conn.WriteTo(b, from)
		}
	}
}

// roundTrip returns the median of 15 round trips.
func roundTrip(addr string) time.Duration {
	var trips []time.Duration
	for len(trips) < 15 {
		conn, start := must(net.Dial("udp", addr)), time.Now()
		_ = conn.SetDeadline(start.Add(time.Second))
		must(conn.Write([]byte{0}))
		if _, err := conn.Read([]byte{0}); err == nil {
			trips = append(trips, time.Since(start))
		}
		conn.Close()
	}
	slices.Sort(trips)
	return trips[len(trips)/2]
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
