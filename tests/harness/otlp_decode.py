"""Reads an OTLP request with OpenTelemetry's own definition, from the package opentelemetry-proto.

Usage: otlp_decode.py FILE TRACE_ID. It fails on a field that the definition lacks, a malformed id,
or a span outside its parent. For each span of that trace it prints one Tcl dictionary.
"""
import sys
from pathlib import Path

from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.trace.v1.trace_pb2 import Span, Status


def attributes_of(owner):
    return {a.key: getattr(a.value, a.value.WhichOneof("value")) for a in owner.attributes}


def check(span, parent):
    assert len(span.trace_id) == 16 and any(span.trace_id), span
    assert len(span.span_id) == 8 and any(span.span_id), span
    assert len(span.parent_span_id) in (0, 8), span
    assert 0 < span.start_time_unix_nano <= span.end_time_unix_nano, span
    if parent is not None:
        assert parent.trace_id == span.trace_id, span
        assert parent.start_time_unix_nano <= span.start_time_unix_nano, span
        assert span.end_time_unix_nano <= parent.end_time_unix_nano, span


request = ExportTraceServiceRequest.FromString(Path(sys.argv[1]).read_bytes())
size = request.ByteSize()
request.DiscardUnknownFields()
assert request.ByteSize() == size, "some fields are unknown"
spans = [(span, group.resource) for group in request.resource_spans
         for scope in group.scope_spans for span in scope.spans]
by_id = {span.span_id: span for span, _ in spans}
assert len(by_id) == len(spans), "some spans share an id"
for span, resource in sorted(spans, key=lambda pair: pair[0].span_id):
    parent = by_id.get(span.parent_span_id)
    check(span, parent)
    if span.trace_id.hex() == sys.argv[2]:
        fields = {"name": span.name, "kind": Span.SpanKind.Name(span.kind),
                  "parent": span.parent_span_id.hex() if parent is None else parent.name,
                  "start_s": span.start_time_unix_nano // 10**9,
                  "status": Status.StatusCode.Name(span.status.code),
                  **attributes_of(resource), **attributes_of(span)}
        print(" ".join(f"{key} {{{value}}}" for key, value in fields.items()))
