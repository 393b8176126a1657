//go:build linux

package image

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"peerlab.example/peerlab/internal/lib/sleep"
)

func TestCacheDeletesOnlyIdleImages(t *testing.T) {
	t.Parallel()
	c := newCache(t)
	large := func(name string) Ref { return fileRef(t, savedOf(tarOf(name+"="+strings.Repeat("0", 6e5)))) }
	a, b := load(t, c, large("a")), load(t, c, large("b"))
	Release(load(t, c, large("a")))
	if !a.isComplete() || !b.isComplete() {
		t.Fatal("an image in use was deleted")
	}
	Release(a, b)
	next := load(t, c, large("c"))
	if !a.isComplete() || !b.isComplete() {
		t.Fatal("an image was deleted by its own run, or before the next run could load it")
	}
	Release(next)
	if left := c.entries(); len(left) != 1 {
		t.Errorf("got %q, want the one image that fits", left)
	}
}

func TestSecondLoadTakesOverAfterAnInterrupt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		first, ref := newCache(t), fileRef(t, savedOf(tarOf("a=1")))
		second := first
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		first.Say = func(string, ...any) { <-ctx.Done() } // stalls as it begins to unpack
		second.Say = func(format string, args ...any) {
			if fmt.Sprintf(format, args...) == "still loading the image ./a.tar after 10s" {
				interrupt()
			}
		}
		defer sleep.Background(ctx, func(ctx context.Context) {
			if _, err := first.Load(ctx, ref); !errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want an interruption", err)
			}
		})()
		synctest.Wait()
		wantFiles(t, load(t, second, ref), "a=1")
		if ctx.Err() == nil {
			t.Error("the second load has not waited")
		}
	})
}

func TestIncompleteEntryIsUnpackedAgain(t *testing.T) {
	t.Parallel()
	c, ref := newCache(t), fileRef(t, gzipped(savedOf(tarOf("a=1"))))
	u := load(t, c, ref)
	if err := errors.Join(os.Remove(u.file(sizeFile)), os.Remove(u.Root()+"/a")); err != nil {
		t.Fatal(err)
	}
	wantFiles(t, load(t, c, ref), "a=1")
}

func TestDockerComesFirstAndSavesEachImageOnce(t *testing.T) {
	t.Parallel()
	c, ref := newCache(t), Ref{Name: silentRegistry(t) + "/app:1"}
	var saves []string
	for _, id := range []string{"a=1", "a=1", "a=2"} {
		c.docker = func(_ context.Context, out io.Writer, args ...string) error {
			answer := id
			if args[0] == "save" {
				answer, saves = savedOf(tarOf(id)), append(saves, id)
			}
			_, err := io.WriteString(out, answer)
			return err
		}
		wantFiles(t, load(t, c, ref), id)
	}
	if want := []string{"a=1", "a=2"}; !slices.Equal(saves, want) {
		t.Errorf("saved %q, want %q", saves, want)
	}
}
