package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"peerlab.example/peerlab/internal/bootstrap"
	bootstrapv1 "peerlab.example/peerlab/proto/peerlab/bootstrap/v1"
)

// openTimeout limits Open, and each login.
const openTimeout = 3 * time.Second

// Store implements bootstrap.Store in etcd. Each group has a key that holds its roster, and one
// "meta" key holds the revision from which new groups start. A roster's revision counts its own
// changes, and is unrelated to etcd's revisions, which the code calls "modified".
type Store struct {
	cfg     Config
	cluster *cluster
	// creating is a semaphore. Near the limit of groups, it lets this store create only one group
	// at a time.
	creating chan struct{}
}

// Open connects to a cluster. It returns an error if the cluster does not answer, or if the keys
// below the prefix were not written by peerlab.
func Open(ctx context.Context, cfg Config) (*Store, error) {
	cfg.Prefix = cmp.Or(cfg.Prefix, defaultPrefix)
	cfg.MaxGroups = cmp.Or(cfg.MaxGroups, bootstrap.DefaultMaxGroups)
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	cluster, err := newCluster(cfg)
	if err != nil {
		return nil, fmt.Errorf("open %v: %w", cfg, err)
	}
	s := &Store{cfg: cfg, cluster: cluster, creating: make(chan struct{}, 1)}
	if _, err = s.Load(ctx, ""); err != nil { // no group has this name, so this checks the meta key
		_ = s.Close()
		if errors.Is(err, context.DeadlineExceeded) {
			err = fmt.Errorf("timed out after %v", openTimeout)
		}
		return nil, fmt.Errorf("open %v: %w", cfg, err)
	}
	return s, nil
}

// Close ends all calls. It is idempotent.
func (s *Store) Close() error {
	s.cluster.close()
	return nil
}

// missingKey is the etcd revision of a key that does not exist.
const missingKey = 0

// changedAt returns the condition that key was last changed at the etcd revision modified.
func changedAt(key string, modified int64) clientv3.Cmp {
	return clientv3.Compare(clientv3.ModRevision(key), "=", modified)
}

// allGroups returns a request for all groups.
func (s *Store) allGroups(options ...clientv3.OpOption) clientv3.Op {
	return clientv3.OpGet(s.groupKey(""), append(options, clientv3.WithPrefix())...)
}

// get reads keys as they are at one moment.
func (s *Store) get(ctx context.Context, requests ...clientv3.Op) ([]*etcdserverpb.ResponseOp, error) {
	resp, err := s.cluster.txn(ctx, nil, requests...)
	if err != nil {
		return nil, err
	}
	return resp.Responses, nil
}

// read returns a group and the etcd revision of its last change. For an unknown group, that
// revision is missingKey.
func (s *Store) read(ctx context.Context, group string) (r *bootstrapv1.Roster, modified int64, err error) {
	got, err := s.get(ctx, clientv3.OpGet(s.groupKey(group)), clientv3.OpGet(s.metaKey()))
	if err != nil {
		return nil, 0, err
	}
	groupResult, metaResult := got[0].GetResponseRange(), got[1].GetResponseRange()
	if kvs := groupResult.GetKvs(); len(kvs) > 0 {
		r, err = s.decode(kvs[0])
		return r, kvs[0].GetModRevision(), err
	}
	m, err := decodeMeta(metaResult.GetKvs())
	return &bootstrapv1.Roster{Group: group, Revision: m.Floor}, missingKey, err
}

// decode returns the roster in the key of a group.
func (s *Store) decode(kv *mvccpb.KeyValue) (*bootstrapv1.Roster, error) {
	r := &bootstrapv1.Roster{}
	if err := proto.Unmarshal(kv.GetValue(), r); err != nil || s.groupKey(r.GetGroup()) != string(kv.GetKey()) {
		return nil, fmt.Errorf("key %s does not hold the roster of its group; delete the key to start afresh", kv.GetKey())
	}
	return r, nil
}

// Load implements bootstrap.Store. All replicas see each acknowledged change.
func (s *Store) Load(ctx context.Context, group string) (*bootstrapv1.Roster, error) {
	r, _, err := s.read(ctx, group)
	return r, err
}

// CompareAndSwap implements bootstrap.Store.
func (s *Store) CompareAndSwap(ctx context.Context, group string, revision uint64, r *bootstrapv1.Roster) error {
	value, err := proto.Marshal(r)
	if err != nil {
		return fmt.Errorf("encode the roster: %w", err)
	}
	current, modified, err := s.read(ctx, group)
	switch {
	case err != nil:
		return err
	case current.GetRevision() != revision:
		return bootstrap.ErrConflict
	case modified == missingKey:
		return s.create(ctx, group, revision, value)
	}
	key := s.groupKey(group)
	return s.swap(ctx, []clientv3.Cmp{changedAt(key, modified)}, clientv3.OpPut(key, string(value)))
}

// swap makes changes if all conditions are true, and returns ErrConflict otherwise.
func (s *Store) swap(ctx context.Context, conditions []clientv3.Cmp, changes ...clientv3.Op) error {
	resp, err := s.cluster.txn(ctx, conditions, changes...)
	if err == nil && !resp.Succeeded {
		return bootstrap.ErrConflict
	}
	return err
}

// All implements bootstrap.Store.
func (s *Store) All(ctx context.Context) ([]*bootstrapv1.Roster, error) {
	got, err := s.get(ctx, s.allGroups())
	if err != nil {
		return nil, err
	}
	var rosters []*bootstrapv1.Roster
	for _, kv := range got[0].GetResponseRange().GetKvs() {
		r, damaged := s.decode(kv)
		if damaged != nil {
			err = errors.Join(err, damaged)
			continue
		}
		rosters = append(rosters, r)
	}
	return rosters, err
}

// Healthy returns nil if etcd accepts changes, which needs a majority and space. It sends a
// transaction that never changes anything, because no key has a negative revision.
func (s *Store) Healthy(ctx context.Context) error {
	never := changedAt(s.metaKey(), -1)
	_, err := s.cluster.txn(ctx, []clientv3.Cmp{never}, clientv3.OpPut(s.metaKey(), ""))
	return err
}
