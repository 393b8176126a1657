// Package measure turns events and answers into numbers. Suites, searches, studies and the page all get
// their figures from it.
//
//	m := measure.New("delay", record.Nanoseconds, samples)
//	fmt.Println(m.Format(m.P95))
package measure
