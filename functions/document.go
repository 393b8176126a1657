package functions

import (
	"context"
	"fmt"
	"net/url"
	"time"

	api "cloud.google.com/go/firestore"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/bootstrap"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// This file reads and writes the Firestore documents of the bootstrap service. Each group of peers
// has one document, which holds its roster: the short list of peers that newcomers join through.
// One more document, "meta", counts the groups, so that their number can be limited.
//
// A full store deletes ("forgets") an empty group to make room for a new one. The revision of a
// roster must never go back, even if its group is created again. So "meta" also keeps the floor:
// the highest revision of all forgotten groups, from which every new group starts.

// maxRoster is the largest roster in bytes. Firestore allows 1 MiB for a document, with its name
// and all fields: https://cloud.google.com/firestore/quotas.
const maxRoster = 1<<20 - 4<<10

// groupPrefix begins the ID of each document of a group.
const groupPrefix = "group:"

// groupState is what was read from Firestore about one group.
type groupState struct {
	roster   *bootstrapv1.Roster
	document *api.DocumentSnapshot

	// These are set only for a group without a document.
	meta      *api.DocumentSnapshot
	groups    int64                 // field of meta
	floor     int64                 // field of meta; the revision from which new groups start
	forgotten *api.DocumentSnapshot // the document of the group that is removed to make room, or nil
}

// reference returns the document of a group. IDs must not contain a slash.
func (s *store) reference(group string) *api.DocumentRef {
	return s.documents.Doc(groupPrefix + url.PathEscape(group))
}

// read returns the state of a group. If the group has no document, a second request reads the
// document "meta". That request also reads the group again, since it may have been created
// meanwhile.
func (s *store) read(ctx context.Context, group string) (*groupState, error) {
	docs, err := s.client.GetAll(ctx, []*api.DocumentRef{s.reference(group)})
	if err == nil && !docs[0].Exists() {
		docs, err = s.client.GetAll(ctx, []*api.DocumentRef{s.reference(group), s.documents.Doc("meta")})
	}
	if err != nil {
		return nil, err
	}
	g := &groupState{document: docs[0]}
	if g.document.Exists() {
		g.roster, err = decode(g.document)
		return g, err
	}
	g.meta = docs[1]
	g.groups, _ = g.meta.Data()["groups"].(int64) // 0 in a new collection
	g.floor, _ = g.meta.Data()["floor"].(int64)
	g.roster = &bootstrapv1.Roster{Group: group, Revision: uint64(g.floor)} //nolint:gosec // never negative
	return g, nil
}

// makeRoom prepares g, a new group, to be added. It increments the count of groups or, if the store
// is full, chooses the group that has been without peers for the longest time to be forgotten. It
// only changes g; writeMeta stores the result.
func (s *store) makeRoom(ctx context.Context, g *groupState) error {
	if g.groups < int64(s.maxGroups) {
		g.groups++
		return nil
	}
	empty, err := s.documents.OrderBy("empty_since", api.Asc).Limit(1).Documents(ctx).GetAll()
	if err != nil {
		return err
	}
	if len(empty) == 0 {
		return bootstrap.ErrTooManyGroups
	}
	g.forgotten = empty[0]
	r, err := decode(g.forgotten)
	g.floor = max(g.floor, int64(r.GetRevision())) //nolint:gosec // revisions are small
	return err
}

// writeMeta writes the changes of makeRoom.
func (g *groupState) writeMeta(tx *api.Transaction) error {
	if g.meta == nil {
		return nil
	}
	if g.forgotten != nil {
		if err := tx.Delete(g.forgotten.Ref, api.LastUpdateTime(g.forgotten.UpdateTime)); err != nil {
			return err
		}
	}
	return replace(tx, g.meta, map[string]any{"groups": g.groups, "floor": g.floor})
}

// replace writes a document if it has not changed since it was read.
func replace(tx *api.Transaction, was *api.DocumentSnapshot, fields map[string]any) error {
	if !was.Exists() {
		return tx.Create(was.Ref, fields)
	}
	var updates []api.Update
	for name := range was.Data() {
		if _, ok := fields[name]; !ok {
			updates = append(updates, api.Update{Path: name, Value: api.Delete})
		}
	}
	for name, value := range fields {
		updates = append(updates, api.Update{Path: name, Value: value})
	}
	return tx.Update(was.Ref, updates, api.LastUpdateTime(was.UpdateTime))
}

// encode returns the fields of the document of a group.
func encode(r *bootstrapv1.Roster) (map[string]any, error) {
	value, err := proto.Marshal(r)
	if err != nil {
		return nil, err
	}
	if len(value) > maxRoster {
		return nil, fmt.Errorf("%w: it has %d bytes, and the limit of Firestore is %d; lower max_peers, or give peers fewer labels",
			bootstrap.ErrTooLarge, len(value), maxRoster)
	}
	fields := map[string]any{"roster": value, "revision": int64(r.GetRevision()), "count": len(r.GetPeers())} //nolint:gosec // revisions are small
	if len(r.GetPeers()) == 0 {
		fields["empty_since"] = time.Now()
	}
	return fields, nil
}

// decode returns the roster in the document of a group.
func decode(doc *api.DocumentSnapshot) (*bootstrapv1.Roster, error) {
	value, ok := doc.Data()["roster"].([]byte)
	r := &bootstrapv1.Roster{}
	if !ok || proto.Unmarshal(value, r) != nil {
		return nil, fmt.Errorf("document %s has no roster in its field roster; does another program use this collection?", doc.Ref.Path)
	}
	return r, nil
}
