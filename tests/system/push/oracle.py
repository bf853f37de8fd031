"""Reads a request body from standard input with a reference library, and prints it as JSON.

usage: oracle.py otlp | oracle.py webhook SECRET HEADERS_AS_JSON
"""

import gzip
import json
import sys

from google.protobuf.json_format import MessageToJson
from opentelemetry.proto.collector.metrics.v1.metrics_service_pb2 import ExportMetricsServiceRequest
from standardwebhooks import Webhook


def decode_otlp(body: bytes) -> str:
    """Decodes a compressed export, which must have no field that the definitions lack."""
    request = ExportMetricsServiceRequest.FromString(gzip.decompress(body))
    size = request.ByteSize()
    request.DiscardUnknownFields()
    if request.ByteSize() != size:
        sys.exit("the request has unknown fields")
    return str(MessageToJson(request))


def main() -> None:
    body = sys.stdin.buffer.read()
    if sys.argv[1] == "otlp":
        print(decode_otlp(body))
    else:
        print(json.dumps(Webhook(sys.argv[2]).verify(body, json.loads(sys.argv[3]))))


if __name__ == "__main__":
    main()
