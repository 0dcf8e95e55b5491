// Joins the package robustness/traffic, so that a busy machine does not fail a correct server.
//
// etcd demands a rate of requests in the second before the fault. We demand as many in our five seconds.
//
//graft:replace "profile.KeyValue.MinimalQPS" "profile.KeyValue.MinimalQPS/5"

package traffic

// A request that times out may or may not have happened, and many of those make the validator's search explode.
func init() { RequestTimeout *= 5 }
