// Prints how Go parses each URL of the standard input; see GoUrlIT. Lines are hex-encoded.
package main

import (
	"bufio"
	"encoding/hex"
	"fmt"
	"net"
	"net/url"
	"os"
	"strings"
)

func describe(text string) string {
	u, err := url.Parse(text)
	if err != nil {
		return err.Error()
	}
	_, _, splitErr := net.SplitHostPort(u.Host)
	u.RawQuery, u.ForceQuery, u.Fragment = "", false, ""
	fields := []string{u.Scheme, u.Hostname(), u.Port(), u.Opaque + u.Path, u.String(), fmt.Sprint(splitErr == nil)}
	return strings.Join(fields, " | ")
}

func main() {
	out := bufio.NewWriter(os.Stdout)
	defer out.Flush()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		text, _ := hex.DecodeString(lines.Text())
		fmt.Fprintf(out, "%x\n", describe(string(text)))
	}
}
