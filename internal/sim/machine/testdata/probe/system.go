package main

import (
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

func init() {
	probes["executable"] = func() string {
		path := must(os.Executable())
		return join(filepath.IsAbs(path), filepath.Base(path))
	}
	probes["time_zones"] = func() string {
		berlin, winter := must(time.LoadLocation("Europe/Berlin")), time.Unix(1_700_000_000, 0)
		return join(winter.In(berlin), winter.AddDate(0, 6, 0).In(berlin), errOf(time.LoadLocation("Europe/Atlantis")))
	}
	probes["signal_self"] = func() string {
		c := make(chan os.Signal, 1)
		signal.Notify(c, os.Interrupt)
		self := must(os.FindProcess(os.Getpid()))
		return join(last(self.Signal(os.Interrupt)), <-c, last(self.Signal(syscall.Signal(0))))
	}
	probes["signals_ignored"] = func() (out string) {
		signal.Ignore(syscall.SIGHUP)
		for _, s := range []syscall.Signal{syscall.SIGHUP, syscall.SIGCHLD, syscall.SIGWINCH, syscall.SIGUSR1, syscall.SIGPIPE, syscall.SIGCONT} {
			out += join(s, last(syscall.Kill(os.Getpid(), s))) + ", "
		}
		time.Sleep(10 * ms)
		return out + syscall.SIGABRT.String()
	}
}
