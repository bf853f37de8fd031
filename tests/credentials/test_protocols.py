"""gRPC against grpcio, and OTLP read with its published messages."""

import itertools
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import grpc
import pytest
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from grpc_reflection.v1alpha import reflection
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest

PROTO = """edition = "2023"; package shop; import "google/protobuf/any.proto";
enum Size { option features.enum_type = CLOSED; SMALL = 1; }
message Item {
  int32 id = 1 [default = 4]; int32 stock = 2 [features.field_presence = IMPLICIT]; bool had_id = 3; Size size = 4;
  Item part = 5 [features.message_encoding = DELIMITED]; map<string, int32> tags = 6; google.protobuf.Any note = 7;
}
service Items { rpc Get(Item) returns (Item); rpc Slow(Item) returns (stream Item); }"""
VALID = {"bearer": "valid"}


class RequireToken(grpc.ServerInterceptor):
    def intercept_service(self, proceed, call):
        if ("authorization", "Bearer valid") in call.invocation_metadata:
            return proceed(call)
        return grpc.stream_stream_rpc_method_handler(lambda _, call: call.abort(grpc.StatusCode.UNAUTHENTICATED, ""))


@pytest.fixture
def shop(tmp_path):
    (tmp_path / "s.proto").write_text(PROTO)
    subprocess.run(
        [sys.executable, "-m", "grpc_tools.protoc", "-I.", "--include_imports", "-os.pb", "s.proto"],
        cwd=tmp_path,
        check=True,
    )
    pool, peers = descriptor_pool.DescriptorPool(), set()
    for file in descriptor_pb2.FileDescriptorSet.FromString((tmp_path / "s.pb").read_bytes()).file:
        pool.Add(file)
    item = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Item"))

    def get(sent, _):
        note = {"type_url": "types.test/other.Note", "value": b"\x08\x01"}
        return item(had_id=sent.HasField("id"), size=1, part=sent.part, tags={"a": 1}, note=note)

    def slow(_, call):
        peers.add(call.peer())
        time.sleep(0.6)
        yield item()

    codec = item.FromString, item.SerializeToString
    methods = {
        "Get": grpc.unary_unary_rpc_method_handler(get, *codec),
        "Slow": grpc.unary_stream_rpc_method_handler(slow, *codec),
    }
    server = grpc.server(
        ThreadPoolExecutor(8), [grpc.method_handlers_generic_handler("shop.Items", methods)], [RequireToken()]
    )
    reflection.enable_server_reflection(["shop.Items"], server, pool)
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    yield SimpleNamespace(url=f"http://127.0.0.1:{port}", peers=peers)
    server.stop(0)


@pytest.mark.parametrize("source", [{}, {"protoset": "s.pb"}])
def test_features_of_an_edition_and_an_unknown_any(run, shop, source):
    step = {"grpc": "shop.Items/Get", "message": {"id": 0, "part": {"id": 3}}, **source}
    right = {
        "$.hadId": True,
        "$.stock": 0,
        "$.size": "SMALL",
        "$.part.id": 3,
        "$.tags.a": 1,
        "$.note['@type']": "types.test/other.Note",
    }
    assert run(shop.url, step | {"check": {"json": right}}, auth=VALID).counts == (2, 0)
    assert run(shop.url, step | {"check": {"json": {"$.stock": 1}}}, auth=VALID).counts == (2, 2)


def test_reflection_authenticates(run, shop, serve):
    step, issuer = {"grpc": "shop.Items/Get"}, serve(lambda _: (200, {"access_token": "valid", "expires_in": 60}))
    assert run(shop.url, step, auth={"oauth2": {"token_url": issuer, "client_id": "a"}}).counts == (3, 0)
    for token, sent in ("valid", True), ("wrong", False):
        done = run(shop.url, step, auth={"bearer": "{{ t | default('old') }}"}, on_unauthorized=[{"set": {"t": token}}])
        # A call cannot be built without its descriptor.
        assert (done.counts, done.returncode) == (((2, 0), 0) if sent else ((0, 0), 1))
        assert ("2 unsent" in done.stdout) != sent


def test_missed_deadlines_keep_the_connection(run, shop):
    done = run(shop.url, {"grpc": "shop.Items/Slow", "protoset": "s.pb", "timeout": "400ms"}, iterations=4, auth=VALID)
    assert (done.counts, len(shop.peers)) == ((4, 4), 1)


@pytest.mark.parametrize(("limit", "fails"), [("30s", False), ("500ms", True)])
def test_first_event_of_a_stream(run, shop, limit, fails):
    done = run(
        shop.url, {"grpc": "shop.Items/Slow", "name": "s"}, auth=VALID, thresholds=[f"max(first_event s) < {limit}"]
    )
    assert done.counts == (2, 0) and (done.returncode == 1) == fails


def test_deltas_add_up_through_refusals_and_retry_after(run, serve):
    statuses, attempts, metrics = iter([200, 400, 503, 503, 503, 503, 503]), [], []

    def collect(request):
        attempts.append((time.monotonic(), status := next(statuses, 200)))
        if status == 200:
            metrics.extend(
                ExportMetricsServiceRequest.FromString(request.body).resource_metrics[0].scope_metrics[0].metrics
            )
        return status, "", ("Retry-After", 1)

    settings = {"ENDPOINT": serve(collect), "METRICS_TEMPORALITY_PREFERENCE": "delta", "TIMEOUT": "25000"}
    environment = {f"OTEL_EXPORTER_OTLP_{name}": value for name, value in settings.items()} | {
        "OTEL_METRIC_EXPORT_INTERVAL": "500"
    }
    run(serve(lambda _: (200, "")), "/", {"wait": 0.2}, iterations=25, arguments=["--otlp"], environment=environment)
    points = [point for one in metrics if one.name == "akrida.request.count" for point in one.sum.data_points]
    times = [point for one in metrics if one.name == "akrida.request.duration" for point in one.histogram.data_points]
    assert len(points) > 1 and sum(point.as_double for point in points) == sum(point.count for point in times) == 25
    assert all(old.time_unix_nano == new.start_time_unix_nano for old, new in itertools.pairwise(points))
    assert all(later - at >= 1 for (at, status), (later, _) in itertools.pairwise(attempts) if status == 503)
