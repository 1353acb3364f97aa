"""A stand-in for PagerDuty's Events API that knows which alerts are open."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Pager:
    """Listens on a port of its own inside a `with` block."""

    def __init__(self):
        # The action and the key of each event, in order.
        self.events = []
        events = self.events

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                events.append((event["event_action"], event["dedup_key"]))
                self.send_response(202)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_):
                pass

        self._server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)

    def __enter__(self):
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self._server.shutdown()
        self._server.server_close()

    def recipient(self, folder):
        """Returns its table for the configuration file. Writes its routing key into the folder."""
        key_file = folder / "pagerduty-key"
        key_file.touch(mode=0o600)
        key_file.write_text("0" * 32)
        url = f"http://127.0.0.1:{self._server.server_port}/v2/enqueue"
        return {"name": "pager", "format": "pagerduty", "webhook": url, "key_file": str(key_file)}

    def open_keys(self):
        """Returns the keys whose last event does not resolve them."""
        last_actions = {key: action for action, key in self.events}
        return sorted(key for key, action in last_actions.items() if action != "resolve")
