// Package report writes reports of a run: JUnit XML, TAP, JSON, and an HTML page that works
// offline. It can also serve that page during the run.
//
//	err := report.Write(run, "out")    // run.json events.jsonl junit.xml report.tap report.html graph-*.dot
//	run, err = report.Read("out")      // from run.json and events.jsonl
//	page, err := report.Rebuild("out") // report.html again, from the same files
//
// Names, texts and errors in a run come from peers. All reports escape them.
package report
