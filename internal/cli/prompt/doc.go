// Package prompt lets a person or a program try lines of the suite language on the peers of a run.
//
// A prompt works in one of two modes:
//
//   - On running peers. Call [Prompt.Attach], and then [Prompt.OpenLab] for "peerlab lab",
//     [Prompt.OpenAfterFailure] for --keep, or [Prompt.Step] for --step.
//   - In the replay of a simulated run, where the user can jump to any time. Call
//     [Prompt.AttachReplay], and then [Prompt.OpenReplay].
//
// Besides the suite language, a prompt has commands of its own, called builtins, such as "save".
//
//	p := prompt.New(prompt.Config{Out: os.Stdout, Lines: lines}, job)
//	defer p.Close()
//	job.Book = record.New(head, p.Follow)
//	job.Join = func(c *interp.Coordinator, bootstrap string) { p.Attach(c, bootstrap, job.Book.Write) }
//	job.Keep = func(ctx context.Context) bool { err = p.OpenLab(ctx, apps); return true }
package prompt
