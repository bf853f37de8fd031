import http from "k6/http";
import { sleep } from "k6";

export const options = {
  scenarios: { visit: { executor: "per-vu-iterations", vus: 10, iterations: 1, maxDuration: "30m" } },
};

// The target ends it, because stopping k6 drops its requests in flight.
export default function () {
  while (http.get(`${__ENV.TARGET}/`).status !== 204) sleep(0.5);
}
