// SPDX-License-Identifier: ISC

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;

/** Fetch SECONDS NAME PORT: prints a web server's answer. Java tries one address, and prefers IPv4. */
public class Fetch {
    public static void main(String[] args) {
        InetSocketAddress server = new InetSocketAddress(args[1], Integer.parseInt(args[2]));
        int timeout = 1000 * Integer.parseInt(args[0]);
        try (Socket socket = new Socket()) {
            socket.connect(server, timeout);
            socket.setSoTimeout(timeout);
            socket.getOutputStream().write("GET / HTTP/1.0\r\n\r\n".getBytes());
            String response = new String(socket.getInputStream().readAllBytes());
            System.out.print(response.substring(response.indexOf("\r\n\r\n") + 4));
        } catch (IOException error) {
            System.err.println(server + ": " + error);
            System.exit(1);
        }
    }
}
