/** The Go programs of the nightly image. They need only the standard library. */

export const GZIP_SOURCE = `package main

import ("bufio"; "compress/gzip"; "errors"; "io"; "os")

func main() {
	out := bufio.NewWriter(os.Stdout)
	packed := gzip.NewWriter(out)
	_, err := io.Copy(packed, os.Stdin)
	if err = errors.Join(err, packed.Close(), out.Flush()); err != nil { panic(err) }
}
`

/** A web server that gains an endpoint every night. Its new type, strings and code move the addresses of whatever follows them. */
export function serverSource(night: number): string {
  return `package main

import ("encoding/json"; "html/template"; "log"; "log/slog"; "net/http")

func main() {
	slog.Info("starting", "build", "nightly-${night}")
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}
${Array.from({ length: night + 1 }, (_, at) => endpointSource(at)).join('')}`
}

function endpointSource(at: number): string {
  return `
type Order${at} struct { Customer string; Amounts [${at + 1}]int }

func init() {
	page := template.Must(template.New("order").Parse("<h1>Form ${at} for {{.Customer}}</h1>{{.Amounts}}"))
	http.HandleFunc("POST /orders/${at}", func(reply http.ResponseWriter, request *http.Request) {
		var order Order${at}
		if err := json.NewDecoder(request.Body).Decode(&order); err != nil {
			http.Error(reply, "form ${at}: "+err.Error(), http.StatusBadRequest)
		} else if err := page.Execute(reply, order); err != nil {
			slog.Error("form ${at} was not sent", "error", err)
		}
	})
}
`
}
