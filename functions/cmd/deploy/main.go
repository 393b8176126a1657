// Deploy creates the function in Google Cloud, updates it, shows it and deletes it. Run it in the
// directory functions:
//
//	go run ./cmd/deploy deploy --project my-lab-123456 --dry-run
//	go run ./cmd/deploy --help
//
// functions/README.md explains each step, starting from an empty project.
package main

import (
	"archive/zip"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	api "cloud.google.com/go/functions/apiv2"
	"cloud.google.com/go/functions/apiv2/functionspb"
	"github.com/spf13/cobra"
	"google.golang.org/api/option"
	"google.golang.org/protobuf/encoding/protojson"

	"peerlab.example/peerlab/functions"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := newCommand(cloud{source: buildArchive}).ExecuteContext(ctx)
	stop()
	if err != nil {
		os.Exit(1)
	}
}

// cloud holds what tests replace in order to deploy to a fake of Google Cloud.
type cloud struct {
	functions, run []option.ClientOption // of the clients for Cloud Functions and Cloud Run
	// source returns the source code of the function as a zip archive.
	source func(context.Context) ([]byte, error)
}

// newCommand returns the command line.
func newCommand(c cloud) *cobra.Command {
	g := &cloudClient{cloud: c}
	root := &cobra.Command{
		Use:          "deploy",
		Short:        "Deploys the bootstrap service to Google Cloud as a function.",
		SilenceUsage: true,
	}
	root.SetErrPrefix("deploy:")
	root.CompletionOptions.DisableDefaultCmd = true
	flags := root.PersistentFlags()
	flags.StringVar(&g.project, "project", "", "ID of the Google Cloud project (default $GOOGLE_CLOUD_PROJECT)")
	flags.StringVar(&g.region, "region", "europe-west1", "region of the function")
	flags.StringVar(&g.name, "name", "peerlab-bootstrap", "name of the function")
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) (err error) {
		if g.project = cmp.Or(g.project, os.Getenv("GOOGLE_CLOUD_PROJECT")); g.project == "" {
			return errors.New("--project is missing: the ID of your Google Cloud project, such as my-lab-123456")
		}
		g.log = cmd.ErrOrStderr()
		if dryRun, _ := cmd.Flags().GetBool("dry-run"); dryRun { // it needs no account
			return nil
		}
		if g.client, err = api.NewFunctionClient(cmd.Context(), g.functions...); err != nil {
			return fmt.Errorf("%w; %s", err, login)
		}
		return nil
	}
	root.AddCommand(newDeploy(g), newStatus(g), newDelete(g))
	return root
}

func newDeploy(g *cloudClient) *cobra.Command {
	var s settings
	var dryRun bool
	cmd := &cobra.Command{
		Use:     "deploy",
		Aliases: []string{"update"},
		Short:   "deploy the function, or update it",
		Long: `Uploads the source, creates or updates the function, and waits until it serves. Then it prints the
URL for --bootstrap of peers. An update keeps all settings that no flag names, except the runtime.

Peers need --allow-unauthenticated, because they have no Google account. Use it together with
--token-secret: the function then refuses callers without the token of the lab.`,
		Args: cobra.NoArgs,
	}
	s.add(cmd.Flags())
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "print the files of the source, and the function as JSON, but send nothing")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := s.check(g.functionLocation); err != nil {
			return err
		}
		_, _ = fmt.Fprintln(g.log, "collecting the source")
		archive, err := g.source(cmd.Context())
		if err != nil {
			return err
		}
		if dryRun {
			return printPlan(g.log, cmd.OutOrStdout(), archive, s.change(g.functionLocation, nil, nil))
		}
		return deploy(cmd, g, &s, archive)
	}
	return cmd
}

func deploy(cmd *cobra.Command, g *cloudClient, s *settings, archive []byte) error {
	ctx := cmd.Context()
	deployed, err := g.find(ctx)
	if err != nil {
		return err
	}
	if entry := deployed.GetBuildConfig().GetEntryPoint(); deployed != nil && entry != entryPoint {
		return fmt.Errorf("%s is another function, whose entry point is %q: choose another --name", g.name, entry)
	}
	_, _ = fmt.Fprintf(g.log, "deploying %.1f MB, which takes some minutes\n", float64(len(archive))/1e6)
	source, err := g.upload(ctx, archive)
	if err != nil {
		return err
	}
	f, err := g.apply(ctx, s.change(g.functionLocation, deployed, source), deployed == nil)
	if err != nil {
		return err
	}
	if s.public {
		if err := g.allowEverybody(ctx, f); err != nil {
			return err
		}
	}
	secrets := f.GetServiceConfig().GetSecretEnvironmentVariables()
	protected := slices.ContainsFunc(secrets, func(v *functionspb.SecretEnvVar) bool { return v.GetKey() == functions.EnvToken })
	switch {
	case s.public && !protected:
		_, _ = fmt.Fprintln(g.log, "note: everybody who knows the URL can change rosters; protect them with --token-secret")
	case deployed == nil && !s.public:
		_, _ = fmt.Fprintln(g.log, "note: peers cannot call this function without --allow-unauthenticated")
	}
	_, err = fmt.Fprintln(cmd.OutOrStdout(), f.GetUrl())
	return err
}

// printPlan prints the files of the source to log, and the function as JSON to out.
func printPlan(log, out io.Writer, archive []byte, f *functionspb.Function) error {
	files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return err
	}
	for _, file := range files.File {
		if !strings.HasPrefix(file.Name, "vendor/") { // thousands of files from other modules
			_, _ = fmt.Fprintln(log, "source:", file.Name)
		}
	}
	_, err = fmt.Fprintln(out, protojson.Format(f))
	return err
}

func newStatus(g *cloudClient) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "show the state, URL and settings of the function",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			f, err := g.find(cmd.Context())
			if err != nil {
				return err
			}
			if f == nil {
				return g.missing()
			}
			text := describe(f)
			if asJSON {
				text = protojson.Format(f) + "\n"
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), text)
			return err
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print everything that Google knows about the function as JSON")
	return cmd
}

// describe returns the most important facts about a function, one per line.
func describe(f *functionspb.Function) string {
	c := f.GetServiceConfig()
	text := fmt.Sprintf("state      %s\nurl        %s\ninstances  %d to %d, %s memory, %s vCPU\naccount    %s\n",
		f.GetState(), f.GetUrl(), c.GetMinInstanceCount(), c.GetMaxInstanceCount(), c.GetAvailableMemory(), c.GetAvailableCpu(), c.GetServiceAccountEmail())
	for _, m := range f.GetStateMessages() {
		text += fmt.Sprintf("message    %s\n", m.GetMessage())
	}
	text += fmt.Sprintf("store      %s\n", c.GetEnvironmentVariables()[functions.EnvStore])
	for _, s := range c.GetSecretEnvironmentVariables() {
		text += fmt.Sprintf("secret     %s from %s:%s\n", s.GetKey(), s.GetSecret(), s.GetVersion())
	}
	return text
}

func newDelete(g *cloudClient) *cobra.Command {
	return &cobra.Command{
		Use:   "delete",
		Short: "delete the function, but not its rosters and secrets",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := g.remove(cmd.Context()); err != nil {
				return err
			}
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "deleted %s\n", g.name)
			return err
		},
	}
}
