// Package konorprovider is an OpenFeature provider whose flags are the keys of a group.
package konorprovider

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/open-feature/go-sdk/openfeature"

	konorkestra "konorkestra/sdk"
)

const (
	name                           = "konorkestra"
	staleReason openfeature.Reason = "STALE"
	// eventsMax is how many events can wait for OpenFeature before a listener of the client waits too.
	eventsMax = 64
)

// Provider resolves a plain key to its value, and evaluates a $flag entry with the evaluation context.
type Provider struct {
	konor   *konorkestra.Client
	events  chan openfeature.Event
	isReady atomic.Bool
	// flags maps a key to its last compiled *flag.
	flags sync.Map

	mu   sync.Mutex
	stop func()
}

// New returns a provider that reads from the client. The application still has to close the client.
func New(konor *konorkestra.Client) *Provider {
	return &Provider{konor: konor, events: make(chan openfeature.Event, eventsMax), stop: func() {}}
}

// Metadata implements [openfeature.FeatureProvider].
func (p *Provider) Metadata() openfeature.Metadata { return openfeature.Metadata{Name: name} }

// Hooks implements [openfeature.FeatureProvider].
func (p *Provider) Hooks() []openfeature.Hook { return nil }

// EventChannel implements [openfeature.EventHandler].
func (p *Provider) EventChannel() <-chan openfeature.Event { return p.events }

// Init fails if the client has no values yet. The provider then becomes ready when they arrive.
// Init also fails if the group has a flag and flagd's library has an incompatible version.
func (p *Provider) Init(openfeature.EvaluationContext) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stop()
	for key, value := range p.konor.Snapshot().All() {
		if p.flagOf(key, value) != nil && !isCompatible() {
			return &openfeature.ProviderInitError{ErrorCode: openfeature.GeneralCode, Message: incompatibleLibrary}
		}
	}
	running, cancel := context.WithCancel(context.Background())
	emit := func(kind openfeature.EventType, details openfeature.ProviderEventDetails) {
		select {
		case p.events <- openfeature.Event{ProviderName: name, EventType: kind, ProviderEventDetails: details}:
		case <-running.Done():
		}
	}
	p.isReady.Store(p.konor.Snapshot().Activation() > 0)
	removeChange := p.konor.OnChange(func(_ context.Context, change konorkestra.Change) error {
		var keys []string
		for _, one := range change.Keys {
			keys = append(keys, one.Key)
			p.flags.Delete(one.Key)
		}
		if p.isReady.Swap(true) {
			emit(openfeature.ProviderConfigChange, openfeature.ProviderEventDetails{FlagChanges: keys})
		} else {
			emit(openfeature.ProviderReady, openfeature.ProviderEventDetails{})
		}
		return nil
	})
	removeStale := p.konor.OnStale(func(stale bool) {
		if stale {
			emit(openfeature.ProviderStale, openfeature.ProviderEventDetails{Message: "the values may be out of date"})
		} else {
			p.isReady.Store(true)
			emit(openfeature.ProviderReady, openfeature.ProviderEventDetails{})
		}
	})
	p.stop = func() { cancel(); removeChange(); removeStale() }
	if !p.isReady.Load() {
		return &openfeature.ProviderInitError{
			ErrorCode: openfeature.ProviderNotReadyCode,
			Message:   "the agent has not responded yet: using defaults until it does",
		}
	}
	return nil
}

// Shutdown ends the events. It does not close the client.
func (p *Provider) Shutdown() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stop()
}

// BooleanEvaluation implements [openfeature.FeatureProvider].
func (p *Provider) BooleanEvaluation(
	_ context.Context, key string, fallback bool, attributes openfeature.FlattenedContext,
) openfeature.BoolResolutionDetail {
	return resolve(p, key, fallback, attributes, as[bool])
}

// StringEvaluation implements [openfeature.FeatureProvider].
func (p *Provider) StringEvaluation(
	_ context.Context, key string, fallback string, attributes openfeature.FlattenedContext,
) openfeature.StringResolutionDetail {
	return resolve(p, key, fallback, attributes, as[string])
}

// IntEvaluation implements [openfeature.FeatureProvider].
func (p *Provider) IntEvaluation(
	_ context.Context, key string, fallback int64, attributes openfeature.FlattenedContext,
) openfeature.IntResolutionDetail {
	return resolve(p, key, fallback, attributes, as[int64])
}

// FloatEvaluation implements [openfeature.FeatureProvider].
func (p *Provider) FloatEvaluation(
	_ context.Context, key string, fallback float64, attributes openfeature.FlattenedContext,
) openfeature.FloatResolutionDetail {
	return resolve(p, key, fallback, attributes, func(value any) (float64, bool) {
		if integer, ok := value.(int64); ok {
			return float64(integer), true
		}
		return as[float64](value)
	})
}

// ObjectEvaluation returns a map[string]any or a []any, which the caller may modify.
func (p *Provider) ObjectEvaluation(
	_ context.Context, key string, fallback any, attributes openfeature.FlattenedContext,
) openfeature.InterfaceResolutionDetail {
	return resolve(p, key, fallback, attributes, func(value any) (any, bool) {
		switch value.(type) {
		case *konorkestra.Map, []any:
			return konorkestra.Plain(value), true
		}
		return nil, false
	})
}

func as[T any](value any) (T, bool) {
	typed, ok := value.(T)
	return typed, ok
}

func resolve[T any](
	p *Provider, key string, fallback T, attributes openfeature.FlattenedContext,
	convert func(any) (T, bool),
) openfeature.GenericResolutionDetail[T] {
	result := openfeature.GenericResolutionDetail[T]{Value: fallback}
	failed := func(cause openfeature.ResolutionError) openfeature.GenericResolutionDetail[T] {
		result.ResolutionError, result.Reason, result.Variant = cause, openfeature.ErrorReason, ""
		return result
	}
	snapshot := p.konor.Snapshot()
	value, found := snapshot.Get(key)
	if !found && snapshot.Activation() == 0 {
		return failed(openfeature.NewProviderNotReadyResolutionError("the agent has not responded yet"))
	}
	if !found {
		return failed(openfeature.NewFlagNotFoundResolutionError(snapshot.Group() + " has no key " + key))
	}
	result.Reason, result.FlagMetadata = openfeature.StaticReason, openfeature.FlagMetadata{}
	flag := p.flagOf(key, value)
	if flag != nil {
		value, result.ProviderResolutionDetail = flag.evaluate(attributes)
	}
	result.FlagMetadata["revision"] = snapshot.Revision()
	if flag != nil && result.Variant == "" {
		return result
	}
	converted, ok := convert(value)
	if !ok {
		return failed(openfeature.NewTypeMismatchResolutionError(fmt.Sprintf("%s has a different type", key)))
	}
	if result.Value = converted; snapshot.Stale() {
		result.Reason = staleReason
	}
	return result
}

// flagOf returns nil for a plain value.
func (p *Provider) flagOf(key string, value any) *flag {
	entry, ok := value.(*konorkestra.Map)
	if !ok || entry.Len() != 1 {
		return nil
	}
	definition, ok := entry.Get(flagKey)
	if !ok {
		return nil
	}
	if known, ok := p.flags.Load(key); ok && known.(*flag).entry == entry {
		return known.(*flag)
	}
	compiled := &flag{entry: entry}
	compiled.err = compiled.parse(key, definition)
	p.flags.Store(key, compiled)
	return compiled
}
