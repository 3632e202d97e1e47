package main

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"benchmarks/internal/scenario"
)

// A value is an option that a function parses and validates.
type value[T any] struct {
	target *T
	parse  func(string) (T, error)
}

func (v value[T]) Set(text string) (err error) {
	*v.target, err = v.parse(text)
	return err
}

func (v value[T]) String() string {
	if v.target == nil {
		return ""
	}
	return fmt.Sprint(*v.target)
}

// A list is an option with comma-separated values.
type list[T any] struct {
	target *[]T
	parse  func(string) (T, error)
}

func (l list[T]) Set(text string) error {
	*l.target = nil
	for part := range strings.SplitSeq(text, ",") {
		element, err := l.parse(part)
		if err != nil {
			return err
		}
		*l.target = append(*l.target, element)
	}
	return nil
}

func (l list[T]) String() string {
	if l.target == nil {
		return ""
	}
	var parts []string
	for _, element := range *l.target {
		parts = append(parts, fmt.Sprint(element))
	}
	return strings.Join(parts, ",")
}

// A repeated option has one value for each time that it is given.
type repeated []string

func (r *repeated) Set(text string) error {
	*r = append(*r, text)
	return nil
}

func (r *repeated) String() string { return strings.Join(*r, " ") }

// number returns an option for an integer with a minimum.
func number(target *int, minimum int) flag.Value {
	return value[int]{target, func(text string) (int, error) {
		n, err := strconv.Atoi(text)
		if err != nil || n < minimum {
			return 0, fmt.Errorf("must be a number of at least %d", minimum)
		}
		return n, nil
	}}
}

// duration returns an option for a duration with a minimum.
func duration(target *time.Duration, minimum time.Duration) flag.Value {
	return value[time.Duration]{target, durationParser(minimum)}
}

// delays returns an option for a list of durations that are not negative.
func delays(target *[]time.Duration) flag.Value {
	return list[time.Duration]{target, durationParser(0)}
}

func durationParser(minimum time.Duration) func(string) (time.Duration, error) {
	return func(text string) (time.Duration, error) {
		d, err := time.ParseDuration(text)
		if err != nil || d < minimum {
			return 0, fmt.Errorf("must be a duration with a unit, of at least %v", minimum)
		}
		return d, nil
	}
}

func parsePhase(name string) (string, error) {
	if scenario.Phases[name] == nil {
		available := strings.Join(slices.Sorted(maps.Keys(scenario.Phases)), ", ")
		return "", fmt.Errorf("unknown phase %q (available: %s)", name, available)
	}
	return name, nil
}

// A serverList is the values of --server.
type serverList []scenario.Server

func (s *serverList) Set(text string) error {
	name, executable, _ := strings.Cut(text, "=")
	if name == "" || executable == "" {
		return errors.New("must have the form NAME=FILE")
	}
	if slices.ContainsFunc(*s, func(other scenario.Server) bool { return other.Name == name }) {
		return errors.New("the servers must have different names")
	}
	*s = append(*s, scenario.Server{Name: name, Executable: executable})
	return nil
}

func (s *serverList) String() string { return "" }

func rejectArguments(arguments []string) error {
	if len(arguments) > 0 {
		return fmt.Errorf("unexpected argument %q", arguments[0])
	}
	return nil
}
