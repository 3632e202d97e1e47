// Package must ends the program at the first error.
package must

import "log"

// Succeed ends the program if there is an error.
func Succeed(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Get returns the value, or ends the program if there is an error.
func Get[T any](value T, err error) T {
	Succeed(err)
	return value
}
