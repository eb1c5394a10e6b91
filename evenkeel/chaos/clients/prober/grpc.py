"""The gRPC health check, `grpc.health.v1.Health/Check`, on top of h2.

A gRPC channel would reconnect with a backoff of its own, which would be measured as part of an outage.

Source: gRPC documentation, "gRPC over HTTP2" and "GRPC Health Checking Protocol".
"""

from __future__ import annotations

from urllib.parse import unquote

from h2 import events
from h2.connection import H2Connection
from h2.exceptions import H2Error

from evenkeel.chaos.clients.prober import http
from evenkeel.chaos.clients.prober.transport import Address, Connection, ProtocolError, Response
from evenkeel.chaos.history.probe import Probe

SERVING = b"\x00\x00\x00\x00\x02\x08\x01"  # not compressed, two bytes long: field 1 (status) is 1 (SERVING)
MAX_SERVICE_NAME_BYTES = 127  # bytes; protobuf writes such a length as one byte
STREAM_ID = 1
GOAWAY = 7  # a frame type


def start_health_check(probe: Probe, address: Address) -> H2Connection:
    """The URL's path is the service's name. Raises `ValueError` if that is too long, or a header is not allowed."""
    service = unquote(address.path[1:]).encode()
    if len(service) > MAX_SERVICE_NAME_BYTES:
        raise ValueError(f"the name of a gRPC service may have at most {MAX_SERVICE_NAME_BYTES} bytes; shorten it")
    # This is the protobuf encoding of a HealthCheckRequest, whose field 1 is the name of the service.
    message = b"\x0a" + bytes([len(service)]) + service if service else b""
    metadata = {name.lower(): value for name, value in http.custom_headers(probe).items()}
    headers = {
        ":method": "POST",
        ":scheme": "https" if address.tls else "http",
        ":path": "/grpc.health.v1.Health/Check",
        ":authority": metadata.pop("host", address.authority),
        "content-type": "application/grpc",
        "te": "trailers",
        "user-agent": http.USER_AGENT,
    }
    connection = H2Connection()
    connection.initiate_connection()
    try:
        connection.send_headers(STREAM_ID, list((headers | metadata).items()))
    except H2Error:  # its message may contain a header's value
        raise ValueError("a header of the gRPC probe is not allowed in HTTP/2; check its `headers`") from None
    # gRPC prefixes a message with a "not compressed" byte and its length.
    connection.send_data(STREAM_ID, b"\x00" + len(message).to_bytes(4) + message, end_stream=True)
    return connection


class GrpcConnection(Connection):
    """A connection that is used for a single gRPC health check, like the kubelet's."""

    async def _exchange(self, probe: Probe, address: Address, body: bytes) -> Response:
        connection = start_health_check(probe, address)
        headers: dict[bytes, bytes] = {}
        message = b""
        while True:
            for event in await self._events(connection):
                match event:
                    case events.ResponseReceived() | events.TrailersReceived():
                        headers.update(event.headers)
                    case events.DataReceived():
                        message += event.data
                    case events.StreamReset():
                        raise ConnectionResetError("the gRPC server reset the stream of the health check")
                    case events.StreamEnded():
                        serving = message == SERVING and headers.get(b"grpc-status") == b"0"
                        return Response(int(headers[b":status"]), serving=serving)

    async def _events(self, connection: H2Connection) -> list[events.Event]:
        self._writer.write(connection.data_to_send())
        # An HTTP/2 frame has a 9-byte header, which begins with 3 bytes of length and 1 byte of type.
        header = await self._reader.readexactly(9)
        length = int.from_bytes(header[:3])
        if length > connection.max_inbound_frame_size:
            raise ProtocolError("the response to the gRPC probe is not HTTP/2")
        payload = await self._reader.readexactly(length)
        # A server that shuts down gracefully still finishes the call, but h2 accepts no frame after a GOAWAY.
        if header[3] == GOAWAY:
            return []
        try:
            return connection.receive_data(header + payload)
        except H2Error as error:
            raise ProtocolError("the response to the gRPC probe is not HTTP/2") from error
