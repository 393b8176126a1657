// Package prompt lets a person or a program try lines of the suite language on the peers of a run.
//
// After [Prompt.Attach], the peers are running: [Prompt.OpenLab] opens the prompt of "peerlab lab", and
// [Prompt.OpenAfterFailure] and [Prompt.Step] those of --keep and --step. After [Prompt.AttachReplay], [Prompt.OpenReplay] opens
// the time machine, which goes to any moment of a simulated run.
//
//	p := prompt.New(prompt.Config{Out: os.Stdout, Lines: lines}, job)
//	defer p.Close()
//	job.Book = record.New(head, p.Follow)
//	job.Join = func(c *interp.Coordinator, bootstrap string) { p.Join(c, bootstrap, job.Book.Write) }
//	job.Keep = func(ctx context.Context) bool { err = p.Lab(ctx, apps); return true }
package prompt
