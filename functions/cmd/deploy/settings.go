package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cloud.google.com/go/functions/apiv2/functionspb"
	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/functions"
)

// entryPoint is the name of the Cloud Function. Package functions registers it.
const entryPoint = "Peerlab"

// settings are the flags that describe a function.
type settings struct {
	runtime, memory, cpu                    string
	timeout                                 time.Duration
	concurrency, minInstances, maxInstances int32
	collection, serviceAccount              string
	tokenSecret, operatorSecret             string
	public                                  bool

	flags *pflag.FlagSet
}

// add adds the flags. By default, an instance has a whole vCPU and answers many requests at once.
// With Google's defaults, it would answer only one, so each waiting peer would need its own
// instance.
func (s *settings) add(flags *pflag.FlagSet) {
	s.flags = flags
	flags.StringVar(&s.collection, "collection", "peerlab", "Firestore collection for the rosters")
	flags.StringVar(&s.tokenSecret, "token-secret", "", "secret with the token of the lab in Secret Manager, `NAME[:VERSION]`")
	flags.StringVar(&s.operatorSecret, "operator-secret", "", "secret with the token of operators in Secret Manager, `NAME[:VERSION]`")
	flags.BoolVar(&s.public, "allow-unauthenticated", false, "let everybody call the function, which peers need; protect it with --token-secret")
	flags.StringVar(&s.serviceAccount, "service-account", "", "`email` of the account that the function runs as (default the Compute Engine account)")
	flags.Int32Var(&s.minInstances, "min-instances", 0, "instances that always run, and cost money even when idle")
	flags.Int32Var(&s.maxInstances, "max-instances", 4, "most instances at once, which limits the cost")
	flags.StringVar(&s.memory, "memory", "256Mi", "memory of an instance")
	flags.StringVar(&s.cpu, "cpu", "1", "vCPUs of an instance; less than 1 needs --concurrency 1")
	flags.Int32Var(&s.concurrency, "concurrency", 80, "requests that one instance answers at once")
	flags.DurationVar(&s.timeout, "timeout", time.Minute, "request timeout, up to 1h")
	flags.StringVar(&s.runtime, "runtime", "go126", "Go runtime of Google Cloud")
}

// change returns the description of the function to deploy. deployed is the function that Google
// Cloud has now, or nil if there is none yet. A new function takes every setting from the flags. An
// update changes only the source, the runtime that the source needs, and the fields whose flags
// were given. So an update without --token-secret keeps the function protected.
func (s *settings) change(p functionLocation, deployed *functionspb.Function, source *functionspb.Source) *functionspb.Function {
	f := proto.CloneOf(deployed)
	if f == nil {
		f = &functionspb.Function{
			Name: p.function(), Description: "bootstrap service of peerlab", Environment: functionspb.Environment_GEN_2,
			BuildConfig:   &functionspb.BuildConfig{EntryPoint: entryPoint},
			ServiceConfig: &functionspb.ServiceConfig{AllTrafficOnLatestRevision: true, IngressSettings: functionspb.ServiceConfig_ALLOW_ALL},
		}
	}
	f.BuildConfig.Runtime, f.BuildConfig.Source = s.runtime, source
	c := f.GetServiceConfig()
	set := func(flag string, apply func()) {
		if deployed == nil || s.flags.Changed(flag) {
			apply()
		}
	}
	set("memory", func() { c.AvailableMemory = s.memory })
	set("cpu", func() { c.AvailableCpu = s.cpu })
	set("timeout", func() { c.TimeoutSeconds = int32(s.timeout.Seconds()) })
	set("concurrency", func() { c.MaxInstanceRequestConcurrency = s.concurrency })
	set("min-instances", func() { c.MinInstanceCount = s.minInstances })
	set("max-instances", func() { c.MaxInstanceCount = s.maxInstances })
	set("service-account", func() { c.ServiceAccountEmail = s.serviceAccount })
	set("collection", func() { setVariable(c, functions.EnvStore, s.store(p)) })
	set("token-secret", func() { setSecret(c, p, functions.EnvToken, s.tokenSecret) })
	set("operator-secret", func() { setSecret(c, p, functions.EnvOperatorToken, s.operatorSecret) })
	return f
}

func (s *settings) store(p functionLocation) string {
	return "firestore://" + p.project + "/" + s.collection
}

// check finds mistakes that Google would not find.
func (s *settings) check(p functionLocation) error {
	if err := functions.CheckStore(s.store(p)); err != nil {
		return fmt.Errorf("--project or --collection: %w", err)
	}
	if s.timeout%time.Second != 0 {
		return errors.New("--timeout must be in whole seconds")
	}
	return nil
}

func setVariable(c *functionspb.ServiceConfig, key, value string) {
	if c.GetEnvironmentVariables() == nil {
		c.EnvironmentVariables = map[string]string{}
	}
	c.EnvironmentVariables[key] = value
}

// setSecret sets a variable to a secret in the form NAME[:VERSION], or removes the variable if
// secret is empty.
func setSecret(c *functionspb.ServiceConfig, p functionLocation, key, secret string) {
	c.SecretEnvironmentVariables = slices.DeleteFunc(c.GetSecretEnvironmentVariables(),
		func(v *functionspb.SecretEnvVar) bool { return v.GetKey() == key })
	if secret == "" {
		return
	}
	name, version, found := strings.Cut(secret, ":")
	if !found {
		version = "latest"
	}
	c.SecretEnvironmentVariables = append(c.SecretEnvironmentVariables,
		&functionspb.SecretEnvVar{Key: key, ProjectId: p.project, Secret: name, Version: version})
}
