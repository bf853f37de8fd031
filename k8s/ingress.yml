# The web UI, by way of ingress-nginx. Masters need no stickiness: any of them serves everything.
# ingress-nginx is retired; k8s-overlays/gateway-api has the same routes for Gateway API.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: locust
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: 18m
    nginx.ingress.kubernetes.io/proxy-connect-timeout: "1"
    # Longer than the 5 s for which masters hold a request that finds no leader.
    nginx.ingress.kubernetes.io/proxy-read-timeout: "8"
    # The pages and `akrida run` repeat requests that change something by themselves, with a key that makes it safe.
    nginx.ingress.kubernetes.io/proxy-next-upstream: error timeout http_502 http_503 http_504
    nginx.ingress.kubernetes.io/proxy-next-upstream-tries: "4"
spec:
  ingressClassName: nginx
  tls:
    - hosts: ["locust.company.com"]
      secretName: locust-tls
  rules:
    - host: locust.company.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: locust-master-service
                port:
                  name: web
---
# The live feed: a WebSocket with a message every second.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: locust-feed
  annotations:
    nginx.ingress.kubernetes.io/proxy-connect-timeout: "1"
    nginx.ingress.kubernetes.io/proxy-read-timeout: "75"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "75"
    nginx.ingress.kubernetes.io/proxy-buffering: "off"
spec:
  ingressClassName: nginx
  tls:
    - hosts: ["locust.company.com"]
      secretName: locust-tls
  rules:
    - host: locust.company.com
      http:
        paths:
          - path: /api/v1/feed
            pathType: Exact
            backend:
              service:
                name: locust-master-service
                port:
                  name: web
