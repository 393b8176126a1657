package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/bootstrap"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// This file creates groups, and limits their number across all replicas of the service that share
// one etcd. A full store deletes ("forgets") an empty group to make room for a new one. The
// revision of a group's roster must never go back, even if the group is created again. So the meta
// key keeps a floor, from which the revisions of all new groups start.

// format is the version of the layout of keys and values. The store also reads a meta key of format
// 1, because Floor has the same meaning there.
const format = 2

func (s *Store) groupKey(name string) string { return s.cfg.Prefix + "/groups/" + name }
func (s *Store) metaKey() string             { return s.cfg.Prefix + "/meta" }

// meta is the meta key. Its value is JSON with the exported fields. The key does not exist until a
// store comes near its limit of groups.
type meta struct {
	Format int    `json:"format"`
	Floor  uint64 `json:"floor"` // the highest revision of a forgotten group, from which new groups start

	modified int64 // the etcd revision of the last change; 0 if there is no key
}

func decodeMeta(kvs []*mvccpb.KeyValue) (meta, error) {
	var m meta
	if len(kvs) > 0 {
		if err := json.Unmarshal(kvs[0].GetValue(), &m); err != nil {
			return m, fmt.Errorf("key %s was not written by peerlab: choose another prefix", kvs[0].GetKey())
		}
		if m.Format > format {
			return m, fmt.Errorf("key %s has format %d, but this version of peerlab reads only up to %d", kvs[0].GetKey(), m.Format, format)
		}
		m.modified = kvs[0].GetModRevision()
	}
	m.Format = format
	return m, nil
}

// readMeta returns the meta key, and how many more groups there may be.
func (s *Store) readMeta(ctx context.Context) (m meta, freeSlots int, err error) {
	got, err := s.get(ctx, clientv3.OpGet(s.metaKey()), s.allGroups(clientv3.WithCountOnly()))
	if err != nil {
		return meta{}, 0, err
	}
	metaResult, groupsResult := got[0].GetResponseRange(), got[1].GetResponseRange()
	m, err = decodeMeta(metaResult.GetKvs())
	return m, s.cfg.MaxGroups - int(groupsResult.GetCount()), err
}

// nearLimitMargin is the number of free slots below which replicas create groups one at a time. It
// is more than the number of groups that all replicas together create at the same time.
const nearLimitMargin = 1000

// create adds a group, with value as its encoded roster. revision is the floor that the caller saw;
// if the floor has changed since, create returns ErrConflict. At the limit, it also removes the
// group that has been without peers for longest.
func (s *Store) create(ctx context.Context, group string, revision uint64, value []byte) error {
	m, freeSlots, err := s.readMeta(ctx)
	if err == nil && freeSlots <= nearLimitMargin {
		// Each new group now changes the meta key, so that replicas create groups one after the
		// other and never exceed the limit. This store creates only one group at a time, because
		// the others would conflict.
		select {
		case s.creating <- struct{}{}:
			defer func() { <-s.creating }()
		case <-ctx.Done():
			return ctx.Err()
		}
		m, freeSlots, err = s.readMeta(ctx)
	}
	if err != nil {
		return err
	}
	if m.Floor != revision {
		return bootstrap.ErrConflict
	}
	conditions := []clientv3.Cmp{changedAt(s.groupKey(group), missingKey), changedAt(s.metaKey(), m.modified)}
	changes := []clientv3.Op{clientv3.OpPut(s.groupKey(group), string(value))}
	if freeSlots <= 0 {
		oldest, oldestRevision, err := s.oldestEmpty(ctx)
		if err != nil {
			return err
		}
		m.Floor = max(m.Floor, oldestRevision)
		conditions = append(conditions, changedAt(string(oldest.GetKey()), oldest.GetModRevision()))
		changes = append(changes, clientv3.OpDelete(string(oldest.GetKey())))
	}
	if freeSlots <= nearLimitMargin {
		text, _ := json.Marshal(m) // cannot fail: numbers only
		changes = append(changes, clientv3.OpPut(s.metaKey(), string(text)))
	}
	return s.swap(ctx, conditions, changes...)
}

// oldestEmpty returns the group that has been without peers for longest, and its revision.
func (s *Store) oldestEmpty(ctx context.Context) (*mvccpb.KeyValue, uint64, error) {
	got, err := s.get(ctx, s.allGroups())
	if err != nil {
		return nil, 0, err
	}
	kvs := got[0].GetResponseRange().GetKvs()
	slices.SortFunc(kvs, func(a, b *mvccpb.KeyValue) int { return cmp.Compare(a.GetModRevision(), b.GetModRevision()) })
	for _, kv := range kvs {
		r := &bootstrapv1.Roster{}
		if err := proto.Unmarshal(kv.GetValue(), r); err == nil && len(r.GetPeers()) == 0 {
			return kv, r.GetRevision(), nil
		}
	}
	return nil, 0, bootstrap.ErrTooManyGroups
}
