package push

import (
	"context"
	"time"

	"github.com/kith-nearby/kith/internal/work/job"
	"github.com/kith-nearby/kith/internal/work/task"
)

// A Service without a key is idle until somebody has subscribed a topic, so that a deployment
// without notifications does not poll for them.

const watchTopicsEvery = 5 * time.Second

// watchTopics activates the Service when the store has a topic. In a store of one process, only
// SubscribeTopic can add one later.
func (s *Service) watchTopics(ctx context.Context) {
	shared := s.clock.Shared()
	j := job.Job{Name: "push-topics", Failure: storeFailed, Every: watchTopicsEvery, First: job.AtOnce, Timeout: storeTimeout}
	j.Run(ctx, s.cfg.Log, func(ctx context.Context) (time.Duration, error) {
		found, err := s.store.HasNtfyTopics(ctx)
		if found {
			s.activate()
		}
		if s.active.Err() != nil || !shared {
			return job.Never, err
		}
		return job.NextTick, err
	})
}

// WhenActive calls start once the Service has a key or a topic. stop ends what start has started.
func (s *Service) WhenActive(start func() (stop func())) (stop func()) {
	return task.Start(context.Background(), func(ctx context.Context) {
		select {
		case <-s.active.Done():
			defer start()()
			<-ctx.Done()
		case <-ctx.Done():
		}
	})
}
