package workbench

import (
	"context"
	"testing"

	"peerlab.example/peerlab/app"
)

// modelled is an application with a model.
type modelled struct{}

func (modelled) Name() string                          { return "modelled" }
func (modelled) Commands() []app.Spec                  { return nil }
func (modelled) Start(context.Context, app.Peer) error { return nil }
func (modelled) Stop(context.Context) error            { return nil }

func (modelled) Model() map[string]app.Model {
	return map[string]app.Model{"read": func(state any, _ app.Args) (next, result any) { return state, state }}
}

func TestTableHasModels(t *testing.T) {
	t.Parallel()
	table, err := Table([]func() app.App{func() app.App { return modelled{} }})
	if err != nil {
		t.Fatal(err)
	}
	if table.Models["modelled"]["read"] == nil {
		t.Error("the table lacks the model of the application")
	}
}
