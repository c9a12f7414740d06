"""The control socket of a node, as a release with fewer status keys has it."""

import json
import os
import socketserver
import threading

from lib import pair

# What release 2109799 lacks.
NEWER = ('handed-over', 'machine', 'may-promote-unknown', 'next', 'next-reason',
         'next-text', 'parameters', 'peer-machine', 'peer-parameters',
         'peer-stopped', 'peer-version', 'promotion', 'takeover', 'ublk',
         'version')


class Earlier:
    """NODE, whose status lacks NEWER and MORE, at the socket `control`."""

    nodes = ()  # whose logs are shown: those of the pair

    def __init__(self, node, *more):
        class Handler(socketserver.StreamRequestHandler):
            def handle(self):
                request = self.rfile.readline()
                answer = request and node.ask(json.loads(request))
                if not answer:  # a probe of the socket, or a stopped node
                    return
                for key in (*NEWER, *more):
                    answer.get('node', {}).pop(key, None)
                self.wfile.write(json.dumps(answer).encode() + b'\n')

        self.volume = node.volume
        self.control = os.path.join(pair.make_directory(), 'earlier.ctl')
        self.server = socketserver.ThreadingUnixStreamServer(self.control,
                                                             Handler)
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        pair.stop_at_end(self)

    def stop(self):
        self.server.shutdown()
        self.server.server_close()
