package functions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	api "cloud.google.com/go/firestore"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/bootstrap"
	"peerlab.example/peerlab/internal/daemon"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// store keeps rosters in Google Cloud Firestore. It implements bootstrap.Store.
//
// Each group is a document in one collection, which any number of stores can share:
//
//	COLLECTION/group:NAME  roster           the bootstrapv1.Roster, as bytes
//	                       revision, count  for people who look at the document
//	                       empty_since      only while the group has no peers
//	COLLECTION/meta        groups           number of groups
//	                       floor            highest revision of all forgotten groups
//
// Load makes one read. CompareAndSwap makes one read and one write. For an unknown group, Load
// makes three reads, and CompareAndSwap makes three reads and two writes.
type store struct {
	client    *api.Client
	documents *api.CollectionRef
	maxGroups int

	closed atomic.Bool
	calls  sync.RWMutex // each call holds a read lock
}

// storeAddress matches firestore://PROJECT/COLLECTION, with an optional ?database=NAME. Google
// documents these forms: https://cloud.google.com/resource-manager/docs/creating-managing-projects
// and https://cloud.google.com/firestore/quotas.
var storeAddress = regexp.MustCompile(`^firestore://((?:[a-z0-9.-]+:)?[a-z][a-z0-9-]{4,28}[a-z0-9])/([^/?#%\s]{1,256})/?(?:\?database=([a-z0-9-]{4,63}|\(default\)))?$`)

// parse splits the address of a store.
func parse(address string) (project, collection, database string, err error) {
	m := storeAddress.FindStringSubmatch(address)
	if m != nil {
		project, collection, database = m[1], m[2], m[3]
	}
	reserved := collection == "." || collection == ".." || strings.HasPrefix(collection, "__")
	if m == nil || reserved {
		return "", "", "", fmt.Errorf("%q must be firestore://PROJECT/COLLECTION or firestore://PROJECT/COLLECTION?database=NAME, "+
			"such as firestore://my-lab-123456/peerlab", address)
	}
	return project, collection, cmp.Or(database, api.DefaultDatabaseID), nil
}

// CheckStore returns an error unless address names a collection in Firestore.
func CheckStore(address string) error {
	_, _, _, err := parse(address)
	return err
}

// openStore returns the store at an address such as firestore://PROJECT/COLLECTION. It finds the
// credentials, but does not call Firestore yet. If FIRESTORE_EMULATOR_HOST is set, the store uses
// that emulator.
func openStore(ctx context.Context, address string) (*store, error) {
	project, collection, database, err := parse(address)
	if err != nil {
		return nil, err
	}
	client, err := api.NewClientWithDatabase(ctx, project, database)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", address, err)
	}
	return newStore(client, collection, bootstrap.DefaultMaxGroups), nil
}

// newStore returns a store for at most maxGroups groups. Close also closes the client.
func newStore(client *api.Client, collection string, maxGroups int) *store {
	return &store{client: client, documents: client.Collection(collection), maxGroups: maxGroups}
}

// Close ends all calls. It is idempotent.
func (s *store) Close() error {
	if s.closed.Swap(true) {
		return nil
	}
	err := s.client.Close()
	s.calls.Lock() // waits for all calls
	defer s.calls.Unlock()
	return err
}

// Load implements bootstrap.Store.
func (s *store) Load(ctx context.Context, group string) (*bootstrapv1.Roster, error) {
	var g *groupState
	err := s.call(ctx, func() (err error) {
		g, err = s.read(ctx, group)
		return err
	})
	if err != nil {
		return nil, err
	}
	return g.roster, nil
}

// CompareAndSwap implements bootstrap.Store.
//
// The transaction only writes, because Firestore locks documents that a transaction reads. Each
// write requires that its document is unchanged, so a change that comes too late fails at once.
func (s *store) CompareAndSwap(ctx context.Context, group string, revision uint64, r *bootstrapv1.Roster) error {
	fields, err := encode(r)
	if err != nil {
		return err
	}
	return s.call(ctx, func() error {
		g, err := s.read(ctx, group)
		if err != nil {
			return err
		}
		if g.roster.GetRevision() != revision {
			return bootstrap.ErrConflict
		}
		if !g.document.Exists() {
			if err := s.makeRoom(ctx, g); err != nil {
				return err
			}
		}
		err = s.client.RunTransaction(ctx, func(_ context.Context, tx *api.Transaction) error {
			return errors.Join(replace(tx, g.document, fields), g.writeMeta(tx))
		})
		switch status.Code(err) {
		case codes.FailedPrecondition, codes.AlreadyExists, codes.NotFound, codes.Aborted:
			return bootstrap.ErrConflict
		}
		return err
	})
}

// All implements bootstrap.Store.
func (s *store) All(ctx context.Context) ([]*bootstrapv1.Roster, error) {
	var docs []*api.DocumentSnapshot
	err := s.call(ctx, func() (err error) {
		docs, err = s.documents.Documents(ctx).GetAll()
		return err
	})
	if err != nil {
		return nil, err
	}
	var rosters []*bootstrapv1.Roster
	for _, doc := range docs {
		if !strings.HasPrefix(doc.Ref.ID, groupPrefix) {
			continue
		}
		r, damaged := decode(doc)
		if damaged != nil {
			err = errors.Join(err, damaged)
			continue
		}
		rosters = append(rosters, r)
	}
	return rosters, err
}

// Healthy implements bootstrap.Store. It reads one document.
func (s *store) Healthy(ctx context.Context) error {
	return s.call(ctx, func() error {
		_, err := s.client.GetAll(ctx, []*api.DocumentRef{s.documents.Doc("meta")})
		return err
	})
}

// call calls Firestore, but returns when ctx ends. The call itself could take longer: a failed
// transaction spends up to five seconds on its rollback.
func (s *store) call(ctx context.Context, do func() error) error {
	done := make(chan error, 1)
	s.calls.RLock()
	go func() {
		defer s.calls.RUnlock()
		done <- do()
	}()
	select {
	case err := <-done:
		return s.explain(ctx, err)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// explain converts an error of the client into an error that bootstrap.Store documents.
func (s *store) explain(ctx context.Context, err error) error {
	switch {
	case err == nil:
		return nil
	case s.closed.Load():
		return bootstrap.ErrClosed
	case ctx.Err() != nil:
		return ctx.Err()
	case status.Code(err) == codes.Unavailable:
		return fmt.Errorf("firestore gave no answer: %s", daemon.Reason(err))
	}
	return fmt.Errorf("firestore: %w", err)
}
