#!/usr/bin/env bash
# The Go module of Grafana's Foundation SDK 0.0.22 can check a dashboard against Grafana's schema with
# Dashboard.UnmarshalJSONStrict. For a valid dashboard, that method returns a nil cog.BuildErrors slice inside a non-nil error,
# whose message is empty. The usual test, err != nil, therefore rejects every dashboard without saying why.
#
# Workaround: convert the error to cog.BuildErrors, and check its length.
#
# Requires Go. Exits with 0 if the SDK still behaves this way.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >main.go <<'GO'
package main

import (
	"errors"
	"fmt"

	"github.com/grafana/grafana-foundation-sdk/go/cog"
	"github.com/grafana/grafana-foundation-sdk/go/dashboard"
)

func check(name, json string) {
	var parsed dashboard.Dashboard
	err := parsed.UnmarshalJSONStrict([]byte(json))
	var problems cog.BuildErrors
	errors.As(err, &problems)
	fmt.Printf("%s: failed=%t problems=%d message=%q\n", name, err != nil, len(problems), err)
}

func main() {
	check("valid", `{"title": "a", "schemaVersion": 39, "templating": {}, "annotations": {}}`)
	check("incomplete", `{"title": "a", "schemaVersion": 39, "templating": {}}`)
}
GO
go mod init example 2>/dev/null
go get github.com/grafana/grafana-foundation-sdk/go@v0.0.22 2>/dev/null
go run . | tee out.txt

# Observed:
#   valid: failed=true problems=0 message=""
#   incomplete: failed=true problems=1 message="annotations: required field is missing from input"
grep -qx 'valid: failed=true problems=0 message=""' out.txt
grep -q '^incomplete: failed=true problems=1 ' out.txt
