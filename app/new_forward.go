package app

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"peerlab.example/peerlab/internal/valuetext"
)

// New wraps a user's value in an App of the type managed. The peer looks for optional interfaces,
// such as Observer and Meter, on that App. This file forwards their methods to the value.

// withOptionalInterfaces makes m a Receiver or a MessageLogger only if its value is one. The peer
// behaves differently when an App has these two interfaces, so managed cannot always implement
// them, as it does the others. MessageLogger is only a marker whose method is never called, so the
// embedded value stays nil.
func withOptionalInterfaces(m *managed) App {
	receives := m.valueType.Implements(reflect.TypeFor[Receiver]())
	logs := m.valueType.Implements(reflect.TypeFor[MessageLogger]())
	switch {
	case receives && logs:
		return struct {
			managedReceiver
			MessageLogger
		}{managedReceiver: managedReceiver{m}}
	case receives:
		return managedReceiver{m}
	case logs:
		return struct {
			*managed
			MessageLogger
		}{managed: m}
	}
	return m
}

// StartedValue returns the value, or nil while the application is stopped. Package peer calls it too.
func (m *managed) StartedValue() any {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.current == nil {
		return nil
	}
	return m.current.value.Interface()
}

// zero returns a value that has not started, for the methods that only describe the application.
func (m *managed) zero() any {
	if m.valueType.Kind() == reflect.Pointer {
		return reflect.New(m.valueType.Elem()).Interface()
	}
	return reflect.Zero(m.valueType).Interface()
}

type managedReceiver struct{ *managed }

func (r managedReceiver) Receive(from Member, payload []byte) {
	if value, ok := r.StartedValue().(Receiver); ok {
		value.Receive(from, payload)
	}
}

func (m *managed) Observe(e MemberEvent) {
	if value, ok := m.StartedValue().(Observer); ok {
		value.Observe(e)
	}
}

func (m *managed) Changed(e Entry) {
	if value, ok := m.StartedValue().(Watcher); ok {
		value.Changed(e)
	}
}

// Measure returns the final counters of the values that have stopped, and the samples of the
// running value. So a counter may appear several times. The peer adds them up.
func (m *managed) Measure() []Sample {
	m.mu.Lock()
	measured, pastCounters := m.measured, m.pastCounters
	m.mu.Unlock()
	return slices.Concat(pastCounters, measured.measure())
}

// keepCounters saves the final counters of a value that stops. The next value counts from 0 again,
// but the counters of an application must never fall.
func (m *managed) keepCounters(last []Sample) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.measured = nil
	for _, sample := range last {
		if strings.HasSuffix(sample.Name, "_total") { // by convention, a counter
			m.pastCounters = append(m.pastCounters, sample)
		}
	}
}

// measure returns the samples of the instance's value. i may be nil.
func (i *instance) measure() []Sample {
	if i == nil {
		return nil
	}
	if value, ok := i.value.Interface().(Meter); ok {
		return value.Measure()
	}
	return nil
}

func (m *managed) Metrics() []Metric {
	if value, ok := m.zero().(Meter); ok {
		return value.Metrics()
	}
	return nil
}

func (m *managed) Rules() map[string]Rule {
	if value, ok := m.zero().(Ruler); ok {
		return value.Rules()
	}
	return nil
}

func (m *managed) Model() map[string]Model {
	value, ok := m.zero().(Modeler)
	if !ok {
		return nil
	}
	models := maps.Clone(value.Model())
	for name, model := range models {
		if m.funcs[name] && model != nil {
			models[name] = withFuncResults(model)
		}
	}
	return models
}

// withFuncResults wraps the model of a command that [Func] has made. It converts the model's
// results as Func converts the command's, so that equal values compare equal.
func withFuncResults(model Model) Model {
	return func(state any, args Args) (next, result any) {
		next, result = model(state, args)
		if result == nil {
			return next, nil
		}
		result, err := resultOf(context.Background(), []reflect.Value{reflect.ValueOf(result)}, valuetext.Options{})
		if err != nil {
			panic(err) // the invariant reports it
		}
		return next, result
	}
}

// services collects the gRPC services of a value, by name.
type services map[string]service

type service struct {
	desc   grpc.ServiceDesc
	server any
}

func (s services) RegisterService(desc *grpc.ServiceDesc, server any) {
	s[desc.ServiceName] = service{*desc, server}
}

func servicesOf(value any) services {
	all := services{}
	if r, ok := value.(Registrar); ok {
		r.Register(all)
	}
	return all
}

// Register registers the value's gRPC services with handlers that forward each call to the value
// that runs at that time. Each start creates a new value, but a gRPC server cannot replace a
// service.
func (m *managed) Register(r grpc.ServiceRegistrar) {
	for name, s := range servicesOf(m.zero()) {
		s.desc.Methods, s.desc.Streams = slices.Clone(s.desc.Methods), slices.Clone(s.desc.Streams)
		for i, method := range s.desc.Methods {
			s.desc.Methods[i].Handler = m.unaryHandler(name, method.Handler)
		}
		for i, stream := range s.desc.Streams {
			s.desc.Streams[i].Handler = m.streamHandler(name, stream.Handler)
		}
		r.RegisterService(&s.desc, nil)
	}
}

func (m *managed) unaryHandler(service string, handle grpc.MethodHandler) grpc.MethodHandler {
	return func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
		server, err := m.server(service)
		if err != nil {
			return nil, err
		}
		return handle(server, ctx, decode, intercept)
	}
}

func (m *managed) streamHandler(service string, handle grpc.StreamHandler) grpc.StreamHandler {
	return func(_ any, stream grpc.ServerStream) error {
		server, err := m.server(service)
		if err != nil {
			return err
		}
		return handle(server, stream)
	}
}

func (m *managed) server(service string) (any, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.current == nil {
		return nil, status.Error(codes.FailedPrecondition, ErrNotStarted.Error())
	}
	return m.current.services[service].server, nil
}
