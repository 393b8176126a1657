// Package metrics keeps the numbers of a bootstrap service for Prometheus.
//
//	m := metrics.New()
//	server := daemon.NewServer(daemon.ServerConfig{Observer: m, …})
//	service := bootstrap.NewService(store, bootstrap.Options{Meter: m, …})
//	mux.Handle("/metrics", m.Handler())
//
// Callers cannot create many series: methods, limits and operations of the store are fixed, and at
// most 100 groups have their own series.
//
// Every peer links this package. The client library of Prometheus has 20 packages, and would make
// each process start 5% slower, so this package uses a library that has only 3.
package metrics
