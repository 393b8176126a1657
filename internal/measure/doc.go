// Package measure computes statistics, such as latencies and rates, from the events of a test run
// and the answers of its peers. The "measure" lines of suites, searches for bugs, studies of
// parameters and the live web page all get their figures from it.
//
//	m := measure.New("delay", record.Nanoseconds, samples)
//	fmt.Println(m.Format(m.P95))
package measure
