namespace Doozer.Demo;

/// <summary>A step of the demo did not complete.</summary>
internal sealed class DemoException(string message) : Exception(message);
