import { check, sleep } from "k6";
import http from "k6/http";

// Has failed requests, a failed check, and thresholds that pass and fail.
export const options = {
  vus: 2,
  iterations: 10,
  thresholds: { http_req_failed: ["rate<0.01"], http_req_duration: ["p(95)<60000"] },
};

export default function () {
  http.get(`${__ENV.TARGET}/`);
  check(http.get(`${__ENV.TARGET}/missing`), { found: (response) => response.status === 200 });
  sleep(0.1);
}
