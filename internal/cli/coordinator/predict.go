package coordinator

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/experiment/predict"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/membership"
)

type predictFlags struct {
	profile string
	loss    string
	json    bool
}

func newPredict(std cmdline.Stdio) *cobra.Command {
	var f predictFlags
	cmd := &cobra.Command{
		Use:   "predict N…",
		Short: "predict gossip performance for N peers",
		Long: "Computes how fast messages spread among N peers, when they notice a crash, and how many packets that\n" +
			"takes. It runs no peers. To compare with a measurement, see \"peerlab study\".\n\n" +
			"\"full sync\" means that gossip ends before all members have the message.",
		Example: "  peerlab predict 10 100 1000\n" +
			"  peerlab predict --profile wan --tune gossip-nodes=5 --loss 2% 300",
		Args: cmdline.Operands(1, cmdline.Many),
		RunE: func(cmd *cobra.Command, args []string) error {
			timings, err := cmdline.Tuned(cmd.Flags())
			if err != nil {
				return cmdline.UsageError(err)
			}
			all, err := f.figures(timings, args)
			if err != nil {
				return cmdline.UsageError(err)
			}
			if f.json {
				return json.NewEncoder(std.Out).Encode(all)
			}
			if len(timings) > 0 {
				f.profile += ", tuned"
			}
			return printFigures(std.Out, all, f.profile)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.profile, "profile", "lan",
		"gossip timing profile: "+strings.Join(phrase.Without(membership.Profiles(), []string{membership.NoMembership}), ", "))
	cmdline.AddTune(flags)
	flags.StringVar(&f.loss, "loss", "0%", "percentage of lost packets")
	flags.BoolVar(&f.json, "json", false, "print JSON, with durations in nanoseconds")
	return cmd
}

// figures computes the figures for each number of peers. timings replace those of the profile.
func (f *predictFlags) figures(timings map[string]string, args []string) ([]predict.Figures, error) {
	tuning, err := membership.Profile(f.profile)
	if err != nil {
		return nil, fmt.Errorf("--profile: %w", err)
	}
	if tuning.Off {
		return nil, errors.New(
			"--profile: profile \"none\" has no gossip to predict; measure your overlay with \"peerlab study\"")
	}
	for name, value := range timings {
		if err := tuning.Set(name, value); err != nil {
			return nil, fmt.Errorf("--tune %s=%s: %w", name, value, err)
		}
	}
	percent, isPercent := strings.CutSuffix(f.loss, "%")
	loss, err := strconv.ParseFloat(percent, 64)
	if err != nil || !isPercent {
		return nil, fmt.Errorf("--loss %q: must be a percentage such as 2%%", f.loss)
	}
	var out []predict.Figures
	for _, arg := range args {
		n, err := strconv.Atoi(arg)
		if err != nil {
			return nil, fmt.Errorf("%q is not a number of peers", arg)
		}
		one, err := predict.Of(predict.Group{Peers: n, Tuning: tuning, Loss: loss / 100})
		if err != nil {
			return nil, err
		}
		out = append(out, one)
	}
	return out, nil
}

// formulaSources names the papers behind the formulas. Package predict explains them.
const formulaSources = `
message   push epidemic, i' = i + (n-i)(1-(1-1/(n-1))^(s(1-loss))), with memberlist's retransmit limit (Demers et al. 1987; serf's convergence simulator)
suspect   probes arrive as a Poisson process, one per interval, and take one interval to fail (SWIM, Das et al. 2002, section 3.1)
lost      suspicion timeout with confirmations (Lifeguard, Dadgar et al. 2017; memberlist's suspicion.go), plus dissemination for "by all"
false     (1-(1-p)^2)(1-(1-p)^4)^k per probe (SWIM, section 4.1), before memberlist tries a stream as well
packets   a ping and an ack each probe interval, sent by each peer; excludes gossip of updates and the application's own calls
states    member entries in full syncs, both ways, with memberlist's pushPullScale
`

func printFigures(w io.Writer, all []predict.Figures, profile string) error {
	_, _ = fmt.Fprintf(w, "gossip profile %s\n", profile)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	_, _ = fmt.Fprintln(t,
		"peers\tmessage to half\tto 99 %\tto all\tsuspected\tlost\tlost by all\tfalse suspicion\tpackets/s\tstates/s\t")
	for _, f := range all {
		_, _ = fmt.Fprintf(t, "%d\t%s\t%s\t%s\t%s\t%s\t%s\t%.2g\t%.1f\t%.1f\t\n", f.Peers,
			formatSpreadTime(f.Half, f.Peers <= 2), formatSpreadTime(f.Most, f.Peers == 1), formatSpreadTime(f.All, f.Peers == 1),
			formatPredicted(f.Suspected), formatPredicted(f.Lost), formatPredicted(f.LostByAll),
			f.FalseSuspicion, f.Packets, f.States)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprint(w, formulaSources)
	return err
}

func formatPredicted(d time.Duration) string { return d.Round(10 * time.Millisecond).String() }

// formatSpreadTime formats the time until enough peers have a message. If atOnce is set, the sender
// alone is enough, so 0 is a real time. Otherwise, 0 means that gossip alone never reaches enough
// peers.
func formatSpreadTime(d time.Duration, atOnce bool) string {
	if d == 0 && !atOnce {
		return "full sync"
	}
	return formatPredicted(d)
}
