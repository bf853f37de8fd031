//! The ways from outside to the masters: Ingresses, and the route for Gateway API.

use akrida_api::paths;
use serde_json::{Value, json};

use super::{Objects, rendered};

fn render_chart(values: &Value) -> Objects {
    rendered(&["helm", "helm/akrida", &values.to_string()])
}

/// The namespaces whose pods may reach the web port.
fn admitted_namespaces(objects: &Objects) -> Vec<&Value> {
    let peers = &objects.named("NetworkPolicy", &json!("locust-master"))["spec"]["ingress"][2]["from"];
    let selectors = peers.as_array().unwrap().iter().filter_map(|peer| peer.get("namespaceSelector"));
    selectors.map(|selector| &selector["matchLabels"]["kubernetes.io/metadata.name"]).collect()
}

mod extended {
    use super::*;

    #[test]
    fn the_gateway_route_leads_where_the_ingresses_do() {
        let overlay = rendered(&["kustomize", "k8s-overlays/gateway-api"]);
        let route = &overlay.named("HTTPRoute", &json!("locust"))["spec"];
        assert_eq!(overlay.of_kind("Ingress").count(), 0);
        assert_eq!(admitted_namespaces(&overlay), ["gateways"]);

        let chart = render_chart(&json!({"gateway": {"enabled": true, "parentRefs": route["parentRefs"]}}));
        assert_eq!(&chart.named("HTTPRoute", &json!("locust"))["spec"], route);
        assert_eq!(admitted_namespaces(&chart), ["ingress-nginx", "gateways"]);
        for (rule, name) in route["rules"].as_array().unwrap().iter().zip(["locust-feed", "locust"]) {
            let ingress = &chart.named("Ingress", &json!(name))["spec"]["rules"][0];
            let path = &ingress["http"]["paths"][0];
            assert_eq!(
                (&route["hostnames"][0], &rule["matches"][0]["path"]["value"]),
                (&ingress["host"], &path["path"])
            );
            let service = &path["backend"]["service"];
            let ports = chart.named("Service", &service["name"])["spec"]["ports"].as_array().unwrap();
            let port = ports.iter().find(|port| port["name"] == service["port"]["name"]).unwrap();
            assert_eq!(rule["backendRefs"], json!([{"name": service["name"], "port": port["port"]}]));
        }
        let (sockets, requests) = (&route["rules"][0], &route["rules"][1]);
        assert!(paths::RUN_HOST.starts_with(sockets["matches"][1]["path"]["value"].as_str().unwrap()));
        assert_eq!(sockets["timeouts"], json!({"request": "0s"}));
        assert_eq!(requests["timeouts"]["backendRequest"], "8s");
    }

    #[test]
    fn annotations_reach_both_ingresses_and_replace_the_defaults() {
        let annotations = json!({
            "nginx.ingress.kubernetes.io/whitelist-source-range": "10.0.0.0/8",
            "nginx.ingress.kubernetes.io/proxy-body-size": "64m",
            "nginx.ingress.kubernetes.io/proxy-connect-timeout": "3",
        });
        let objects = render_chart(&json!({"ingress": {"annotations": annotations, "className": ""}}));
        for (name, read_timeout_s) in [("locust", "8"), ("locust-feed", "75")] {
            let ingress = objects.named("Ingress", &json!(name));
            let actual = &ingress["metadata"]["annotations"];
            for (key, value) in annotations.as_object().unwrap() {
                assert_eq!(&actual[key], value, "{name}");
            }
            assert_eq!(actual["nginx.ingress.kubernetes.io/proxy-read-timeout"], read_timeout_s);
            assert_eq!(ingress["spec"].get("ingressClassName"), None);
        }
    }

    #[test]
    fn the_proxy_pods_of_a_gateway_may_run_in_another_namespace() {
        let objects = render_chart(&json!({
            "ingress": {"enabled": false}, "networkPolicy": {"gatewayNamespace": "proxies"},
            "gateway": {"enabled": true, "host": "load.example", "parentRefs": [{"name": "a"}, {"name": "b"}]},
        }));
        assert_eq!(admitted_namespaces(&objects), ["proxies"]);
        assert_eq!(objects.named("HTTPRoute", &json!("locust"))["spec"]["hostnames"], json!(["load.example"]));
    }
}
