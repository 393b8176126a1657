//go:build libraries

// These commands use each library as its documentation does. Do not adapt them to a simulation.

package main

import (
	"errors"
	"flag"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/allegro/bigcache/v3"
	"github.com/gorilla/websocket"
	"github.com/hashicorp/golang-lru/v2/expirable"
	"github.com/hashicorp/yamux"
	"github.com/robfig/cron/v3"
	"github.com/syndtr/goleveldb/leveldb"
	"go.etcd.io/bbolt"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"gopkg.in/natefinch/lumberjack.v2"
	"k8s.io/klog/v2"
)

// Bbolt adds a key, and returns all keys.
func (n *node) Bbolt(key string) (keys string) {
	db := must(bbolt.Open(n.path("db"), 0o600, nil))
	n.onClose(db.Close)
	check(db.Batch(func(tx *bbolt.Tx) error {
		return must(tx.CreateBucketIfNotExists([]byte("keys"))).Put([]byte(key), []byte("value"))
	}))
	check(db.View(func(tx *bbolt.Tx) error {
		return tx.Bucket([]byte("keys")).ForEach(func(k, _ []byte) error { keys += string(k); return nil })
	}))
	return keys
}

// Goleveldb adds a key, and returns all keys.
func (n *node) Goleveldb(key string) (keys string, err error) {
	db := must(leveldb.OpenFile(n.path("db"), nil))
	n.onClose(db.Close)
	check(db.Put([]byte(key), []byte("value"), nil))
	iter := db.NewIterator(nil, nil)
	defer iter.Release()
	for iter.Next() {
		keys += string(iter.Key())
	}
	return keys, iter.Error()
}

func (n *node) Cron(text string) {
	c := cron.New()
	must(c.AddFunc("@every 1s", func() { check(n.Write("data", text)) }))
	c.Start()
	n.onClose(func() error { <-c.Stop().Done(); return nil })
}

var (
	evicted = make(chan string, 1)
	recent  = expirable.NewLRU(5, func(_, value string) { evicted <- value }, time.Second)
)

// Lru returns a value when it has expired.
func (*node) Lru(value string) string {
	recent.Add("key", value)
	return <-evicted
}

// Bigcache returns a value when it has expired.
func (n *node) Bigcache(value string) string {
	removed := make(chan string, 1)
	cache := must(bigcache.New(n.ctx, bigcache.Config{
		Shards: 2, LifeWindow: time.Second, CleanWindow: time.Second, MaxEntriesInWindow: 100, MaxEntrySize: 500,
		OnRemove: func(_ string, entry []byte) { removed <- string(entry) },
	}))
	n.onClose(cache.Close)
	check(cache.Set("key", []byte(value)))
	return <-removed
}

func (n *node) Zap(text string, flushInterval time.Duration) {
	file := must(os.OpenFile(n.path("data"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600))
	buffer := &zapcore.BufferedWriteSyncer{WS: file, FlushInterval: flushInterval}
	n.onClose(buffer.Stop)
	zap.New(zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), buffer, zap.InfoLevel)).Info(text)
}

func init() { klog.InitFlags(nil) }

func (n *node) Klog(text string) {
	check(errors.Join(flag.Set("logtostderr", "false"), flag.Set("log_file", n.path("data"))))
	klog.Info(text)
	klog.Flush()
}

// Lumberjack rotates a log. A goroutine compresses the backup.
func (n *node) Lumberjack(text string) error {
	file := &lumberjack.Logger{Filename: n.path("logs/app.log"), MaxBackups: 3, Compress: true}
	n.onClose(file.Close)
	log.New(file, "", log.LstdFlags).Print(text)
	return file.Rotate()
}

// Logs returns the names of Lumberjack's files.
func (n *node) Logs() (names string) {
	for _, entry := range must(os.ReadDir(n.path("logs"))) {
		names += entry.Name() + ","
	}
	return names
}

var upgrader websocket.Upgrader

// Websocket returns the echo of a text.
func (n *node) Websocket(text string) (string, error) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	n.onClose(listener.Close)
	go http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn := must(upgrader.Upgrade(w, r, nil))
		defer conn.Close()
		kind, message, err := conn.ReadMessage()
		check(err)
		check(conn.WriteMessage(kind, message))
	}))
	conn, _, err := websocket.DefaultDialer.Dial("ws://"+listener.Addr().String(), nil)
	check(err)
	defer conn.Close()
	check(conn.WriteMessage(websocket.TextMessage, []byte(text)))
	_, echo, err := conn.ReadMessage()
	return string(echo), err
}

// YamuxServer echoes the first stream of each connection.
func (n *node) YamuxServer() {
	listener := must(n.peer.Listen("yamux"))
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			stream := must(must(yamux.Server(conn, nil)).Accept())
			go io.Copy(stream, stream)
		}
	}()
}

// Yamux returns the echo of a text.
func (n *node) Yamux(server, text string) string {
	session := must(yamux.Client(must(n.peer.Connect(n.ctx, server, "yamux")), nil))
	n.onClose(session.Close)
	stream := must(session.Open())
	must(io.WriteString(stream, text))
	return string(must(io.ReadAll(io.LimitReader(stream, int64(len(text))))))
}
