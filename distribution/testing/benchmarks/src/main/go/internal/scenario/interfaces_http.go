package scenario

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"benchmarks/internal/cluster"
	"benchmarks/internal/load"
	"benchmarks/internal/must"
)

var httpClient = &http.Client{
	Timeout:   time.Minute,
	Transport: &http.Transport{MaxIdleConnsPerHost: interfaceCallers, DisableCompression: true},
}

// send returns the body of a successful response.
func send(method, url, contentType, body string) string {
	request := must.Get(http.NewRequest(method, url, strings.NewReader(body)))
	request.Header.Set("Content-Type", contentType)
	response := must.Get(httpClient.Do(request))
	defer response.Body.Close()
	content := string(must.Get(io.ReadAll(response.Body)))
	if response.StatusCode >= http.StatusMultipleChoices {
		log.Fatalf("%s %s: %s: %s", method, url, response.Status, content)
	}
	return content
}

func expectValues(response string, count int) {
	expect("values", strings.Count(response, `"value":`), count)
}

func (r interfacesRun) jsonAPI() {
	// The API takes bytes in Base64, which is also how Marshal encodes them.
	post := func(method string, fields map[string][]byte) string {
		return send(http.MethodPost, r.member.ClientURL+"/v3/kv/"+method, "application/json", string(must.Get(json.Marshal(fields))))
	}
	r.record.repeated("JSON, small", r.Duration, func() {
		post("put", map[string][]byte{"key": []byte("/json"), "value": []byte(r.value(0))})
	})
	r.record.repeated("JSON, large", r.Duration, func() {
		end := clientv3.GetPrefixRangeEnd(largePrefix)
		expectValues(post("range", map[string][]byte{"key": []byte(largePrefix), "range_end": []byte(end)}), r.Many)
	})
}

// V2 measures the v2 API of one member, with the sizes of Interfaces.
type V2 Interfaces

func (s *V2) measure(config cluster.Config, record recorder) {
	config.Flags = append([]string{"--enable-v2=true"}, config.Flags...)
	c := cluster.Start(config, 1)
	defer c.Stop()
	c.Members[0].AwaitRead("/")
	call := func(method, path, form string) string {
		return send(method, c.Members[0].ClientURL+"/v2/keys"+path, "application/x-www-form-urlencoded", form)
	}
	set := func(i int) { call(http.MethodPut, storeKey(i), fmt.Sprintf("value=%0*d", interfaceValueBytes, i)) }
	record.repeated("v2, small", s.Duration, func() { set(0) })
	load.Parallel(s.Many, interfaceCallers, set)
	record.repeated("v2, large", s.Duration, func() { expectValues(call(http.MethodGet, "/keys?recursive=true", ""), s.Many) })
}
