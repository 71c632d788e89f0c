// Runs the unchanged nuget.exe, and ends the process with its exit code as soon as it returns.
// Mono's own shutdown aborts the thread that watches sockets, which now and then crashes a run that has succeeded
// ("Assertion at mono-threads.c"; see mono/mono#10832).
using System;
using System.IO;
using System.Runtime.InteropServices;

static class NuGetLauncher
{
    [DllImport("libc")]
    static extern void _exit(int status);

    static void Main(string[] args)
    {
        AppDomain domain = AppDomain.CurrentDomain;
        _exit(domain.ExecuteAssembly(Path.Combine(domain.BaseDirectory, "nuget.exe"), args));
    }
}
